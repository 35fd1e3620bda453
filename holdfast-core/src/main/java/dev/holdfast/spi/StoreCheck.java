package dev.holdfast.spi;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;

/**
 * Creates the findings (results) of one diagnostic check of {@link LockStore#diagnose}.
 *
 * @param name the stable name of the check
 * @param server host and port; empty if the check concerns the whole store
 */
public record StoreCheck(String name, String server) {

  /**
   * The check passed.
   *
   * @param detail what was observed
   * @return the finding
   */
  public StoreFinding ok(String detail) {
    return new StoreFinding(name, server, Status.OK, detail, "", "");
  }

  /**
   * The check did not pass.
   *
   * @param status how serious that is
   * @param detail what was observed
   * @param consequence what that means for locks
   * @param remedy what to do about it
   * @return the finding
   */
  public StoreFinding problem(Status status, String detail, String consequence, String remedy) {
    return new StoreFinding(name, server, status, detail, consequence, remedy);
  }

  /**
   * The server is unreachable or refuses the client.
   *
   * @param cause an exception whose message has no secrets
   * @return the finding
   */
  public StoreFinding unusable(Exception cause) {
    return problem(
        Status.FAILED,
        String.valueOf(cause.getMessage()),
        "Clients cannot use this server, and its settings were not checked.",
        "Correct this error; see \"Connection errors\" in docs/operating/troubleshooting.md.");
  }
}
