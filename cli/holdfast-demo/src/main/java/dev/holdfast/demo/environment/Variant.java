package dev.holdfast.demo.environment;

/** The ways in which a demo is played. */
public enum Variant {
  /** What one finds everywhere. */
  NAIVE("the naive way", "SET NX PX, DEL, no renewal, no token", ""),
  /** With Holdfast. */
  HOLDFAST("with Holdfast", "renewal, loss notification, fencing tokens", ""),
  /** With Holdfast, where a grant counts only when a replica has it. */
  REPLICAS(
      "with Holdfast and minReplicas",
      "a grant counts only when a replica has it",
      "?minReplicas=1&minReplicasTimeout=300ms");

  private final String title;
  private final String description;
  private final String options;

  Variant(String title, String description, String options) {
    this.title = title;
    this.description = description;
    this.options = options;
  }

  /** For a heading. */
  public String title() {
    return title;
  }

  /** What it consists of. */
  public String description() {
    return description;
  }

  /** Whether it locks without Holdfast. */
  public boolean isNaive() {
    return this == NAIVE;
  }

  /** What is added to the address of the store. */
  String options() {
    return options;
  }
}
