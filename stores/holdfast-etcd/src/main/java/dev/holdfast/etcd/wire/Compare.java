package dev.holdfast.etcd.wire;

/**
 * A condition of a transaction, encoded as etcd's {@code Compare} message. The numeric literals are
 * its protobuf field numbers: 5 is {@code create_revision}, 6 is {@code mod_revision} and 64 is
 * {@code range_end}. For a missing key, both revisions are 0.
 */
public final class Compare {

  private static final int EQUAL = 0;
  private static final int GREATER = 1;
  private static final int LESS = 2;
  private static final int TARGET_CREATE = 1;
  private static final int TARGET_MOD = 2;

  private final ProtoWriter message;

  private Compare(ProtoWriter message) {
    this.message = message;
  }

  private static Compare of(
      int operator, int target, int revisionFieldNumber, String key, long revision) {
    return new Compare(
        new ProtoWriter()
            .number(1, operator)
            .number(2, target)
            .text(3, key)
            .numberEvenIfZero(revisionFieldNumber, revision));
  }

  /** The key does not exist. */
  public static Compare absent(String key) {
    return of(EQUAL, TARGET_CREATE, 5, key, 0);
  }

  /** The key exists. */
  public static Compare present(String key) {
    return of(GREATER, TARGET_CREATE, 5, key, 0);
  }

  /** No key of the range exists. */
  public static Compare noneIn(KeyRange range) {
    Compare absent = absent(range.first());
    absent.message.text(64, range.end());
    return absent;
  }

  /** No key of the range was written after a revision. Deletions are not detected. */
  public static Compare unchangedSince(KeyRange range, long revision) {
    Compare compare = of(LESS, TARGET_MOD, 6, range.first(), revision + 1);
    compare.message.text(64, range.end());
    return compare;
  }

  /** The key's create revision is the given one. */
  public static Compare createdAt(String key, long revision) {
    return of(EQUAL, TARGET_CREATE, 5, key, revision);
  }

  /** The key's mod revision is the given one. */
  public static Compare modifiedAt(String key, long revision) {
    return of(EQUAL, TARGET_MOD, 6, key, revision);
  }

  ProtoWriter message() {
    return message;
  }
}
