package dev.holdfast.guard.fence.protocol;

/** What is known about the data source that has lent a connection. */
public enum SourceKind {
  /**
   * A pool that lends exclusively, with auto-commit off. No other borrower is using an open
   * transaction.
   */
  POOL,
  /**
   * A pool that has just lent the driver's own connection to one server, which only the proxy can
   * reach. The application has no work open, and no transaction can end unseen.
   */
  DIRECT,
  /** The same, and the application has set the read-only flag. */
  DIRECT_READ_ONLY,
  UNKNOWN,
  /** It has lent a connection with work open. */
  SHARING
}
