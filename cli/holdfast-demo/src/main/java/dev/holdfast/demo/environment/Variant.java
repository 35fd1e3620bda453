package dev.holdfast.demo.environment;

/** The lock implementations that a demo compares. */
public enum Variant {
  /** The common SET NX recipe. */
  NAIVE("the naive way", "SET NX PX, DEL, no renewal, no token", ""),
  /** Holdfast with its defaults. */
  HOLDFAST("with Holdfast", "renewal, loss notification, fencing tokens", ""),
  /** Holdfast, with each grant confirmed by a replica instead of a pause after a failover. */
  HOLDFAST_MIN_REPLICAS(
      "with Holdfast and minReplicas",
      "a grant counts only when a replica has it",
      "?minReplicas=1&minReplicasTimeout=300ms&longestTtl=0s");

  private final String title;
  private final String description;
  private final String urlOptions;

  Variant(String title, String description, String urlOptions) {
    this.title = title;
    this.description = description;
    this.urlOptions = urlOptions;
  }

  /** The name in headings. */
  public String title() {
    return title;
  }

  /** A summary of the variant's features. */
  public String description() {
    return description;
  }

  /** Whether this variant uses the naive lock instead of Holdfast. */
  public boolean isNaive() {
    return this == NAIVE;
  }

  /** The options appended to the store's address. */
  String urlOptions() {
    return urlOptions;
  }
}
