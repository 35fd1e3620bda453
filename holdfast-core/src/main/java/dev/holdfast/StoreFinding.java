package dev.holdfast;

/**
 * The result of one check of a store. No field contains a secret.
 *
 * @param check the stable name of the check, such as {@code eviction}
 * @param server host and port; empty if the check concerns the whole store
 * @param status how serious the result is
 * @param detail what was observed
 * @param consequence what that means for locks; empty if the check passed
 * @param remedy what to do about it; empty if the check passed
 */
public record StoreFinding(
    String check, String server, Status status, String detail, String consequence, String remedy) {

  /** The result of a check. The constants are in ascending order of severity. */
  public enum Status {
    /** The check passed. */
    OK,
    /**
     * The server does not permit the check, or does not report the information that the check
     * needs.
     */
    UNKNOWN,
    /** Locks work, but may be slow, or be lost or granted twice after a server fault. */
    WARNING,
    /** A server is unusable, or a lock operation failed. */
    FAILED,
    /** Mutual exclusion is at risk beyond the documented limits of this kind of store. */
    UNSAFE
  }
}
