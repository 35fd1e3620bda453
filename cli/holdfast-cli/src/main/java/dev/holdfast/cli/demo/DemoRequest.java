package dev.holdfast.cli.demo;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The parsed options of {@code holdfast demo}.
 *
 * @param name the demo to run
 * @param store the user's store; empty to start temporary servers
 * @param folder the output folder for the pictures; empty for a new temporary folder
 * @param guarded whether the database checks fencing tokens in the Holdfast variant
 */
public record DemoRequest(
    DemoName name, Optional<String> store, Optional<Path> folder, boolean guarded) {

  /** Omits the store, which may have a password. */
  @Override
  public String toString() {
    return "demo " + name;
  }
}
