package dev.holdfast.etcd.wire;

/**
 * One operation of a transaction, encoded as etcd's {@code RequestOp} message. The numeric literals
 * are protobuf field numbers. The constructor's first argument selects the request: 1 is a range
 * read, 2 a put, 3 a delete and 4 a nested transaction. A read with a limit of 0 is unlimited.
 */
public final class Op {

  private static final int ASCENDING = 1;
  private static final int BY_CREATE_REVISION = 2;

  private final int requestFieldNumber;
  private final ProtoWriter message;

  private Op(int requestFieldNumber, ProtoWriter message) {
    this.requestFieldNumber = requestFieldNumber;
    this.message = message;
  }

  /** Reads one key. */
  public static Op get(String key) {
    return new Op(1, new ProtoWriter().text(1, key));
  }

  /** Reads one key without its value. */
  public static Op getMetadata(String key) {
    return new Op(1, new ProtoWriter().text(1, key).flag(8, true));
  }

  /** Reads the oldest keys of a range, in the order in which they were created. */
  public static Op getOldest(KeyRange range, int limit) {
    return new Op(1, rangeSortedByCreation(range).number(3, limit));
  }

  /** Reads the first keys of a range, in key order. */
  public static Op getRange(KeyRange range, int limit) {
    return new Op(1, range(range).number(3, limit));
  }

  /** Like {@link #getRange}, but served from the member's local state, which may be stale. */
  public static Op serializableRead(KeyRange range, int limit) {
    return new Op(1, range(range).number(3, limit).flag(7, true));
  }

  /** Reads at most one key of a range, without its value. */
  public static Op getAny(KeyRange range) {
    return new Op(1, range(range).number(3, 1).flag(8, true));
  }

  /** Counts the keys in a range. */
  public static Op count(KeyRange range) {
    return new Op(1, range(range).flag(9, true));
  }

  /** Writes a key and attaches it to a lease. */
  public static Op put(String key, String value, long lease) {
    return new Op(2, new ProtoWriter().text(1, key).text(2, value).number(3, lease));
  }

  /** Writes a key that stays until it is deleted. */
  public static Op put(String key, String value) {
    return put(key, value, 0);
  }

  /** Deletes a key. */
  public static Op delete(String key) {
    return new Op(3, new ProtoWriter().text(1, key));
  }

  /** Deletes a range of keys. */
  public static Op delete(KeyRange range) {
    return new Op(3, range(range));
  }

  /** A nested transaction, which runs an operation only if the condition holds. */
  public static Op onlyIf(Compare condition, Op then) {
    return new Op(4, new ProtoWriter().message(1, condition.message()).message(2, then.message()));
  }

  private static ProtoWriter range(KeyRange range) {
    return new ProtoWriter().text(1, range.first()).text(2, range.end());
  }

  private static ProtoWriter rangeSortedByCreation(KeyRange range) {
    return range(range).number(5, ASCENDING).number(6, BY_CREATE_REVISION);
  }

  ProtoWriter message() {
    return new ProtoWriter().message(requestFieldNumber, message);
  }
}
