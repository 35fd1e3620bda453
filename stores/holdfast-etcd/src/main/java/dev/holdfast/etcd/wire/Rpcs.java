package dev.holdfast.etcd.wire;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;

/** The calls that we make. */
public final class Rpcs {

  /** The method that renews a lease: a stream, of which we use one message each way. */
  public static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";

  /** The method of watches, a stream. */
  public static final String WATCH = "etcdserverpb.Watch/Watch";

  private static final SecureRandom RANDOM = new SecureRandom();

  private Rpcs() {}

  /** A random, positive lease id. */
  public static long newLeaseId() {
    return RANDOM.nextLong() >>> 1 | 1;
  }

  /** A transaction: one branch or the other, as a whole. */
  public static Rpc<TxnResult> txn(List<Compare> conditions, List<Op> then, List<Op> otherwise) {
    ProtoWriter request = new ProtoWriter();
    conditions.forEach(condition -> request.message(1, condition.message()));
    then.forEach(op -> request.message(2, op.message()));
    otherwise.forEach(op -> request.message(3, op.message()));
    return new Rpc<>("etcdserverpb.KV/Txn", request, TxnResult::parse);
  }

  /** A transaction with one condition and no else branch. */
  public static Rpc<TxnResult> onlyIf(Compare condition, Op... then) {
    return txn(List.of(condition), List.of(then), List.of());
  }

  /** Reads several things at one moment, the newest that the cluster has agreed on. */
  public static Rpc<TxnResult> read(Op... ops) {
    return read(List.of(ops));
  }

  /** Reads several things at one moment, the newest that the cluster has agreed on. */
  public static Rpc<TxnResult> read(List<Op> ops) {
    return txn(List.of(), ops, List.of());
  }

  /**
   * Grants a lease. Its TTL is rounded up to whole seconds.
   *
   * @return the time to live in seconds that it has, at least the one asked for
   */
  public static Rpc<Long> grant(long lease, Duration ttl) {
    long ttlSeconds = Math.max(1, ttl.plusNanos(999_999_999).toSeconds());
    return new Rpc<>(
        "etcdserverpb.Lease/LeaseGrant",
        new ProtoWriter().number(1, ttlSeconds).number(2, lease),
        in -> numberOf(in, 3));
  }

  /** Ends a lease and deletes what hangs on it. */
  public static Rpc<Long> revoke(long lease) {
    return new Rpc<>(
        "etcdserverpb.Lease/LeaseRevoke", new ProtoWriter().number(1, lease), in -> lease);
  }

  /**
   * Renews a lease once.
   *
   * @return its time to live in seconds; 0 if it has ended
   */
  public static Rpc<Long> keepAlive(long lease) {
    return new Rpc<>(KEEP_ALIVE, new ProtoWriter().number(1, lease), in -> numberOf(in, 3));
  }

  /**
   * Tells how long a lease lasts.
   *
   * @return seconds; negative if it has ended
   */
  public static Rpc<Long> timeToLive(long lease) {
    return new Rpc<>(
        "etcdserverpb.Lease/LeaseTimeToLive",
        new ProtoWriter().number(1, lease),
        in -> numberOf(in, 3));
  }

  /**
   * Logs a user in.
   *
   * @return the token to send with every call
   */
  public static Rpc<String> authenticate(String user, String password) {
    return new Rpc<>(
        "etcdserverpb.Auth/Authenticate",
        new ProtoWriter().text(1, user).text(2, password),
        in -> textOf(in, 2));
  }

  /** Asks a member about itself. */
  public static Rpc<MemberStatus> status() {
    return new Rpc<>("etcdserverpb.Maintenance/Status", new ProtoWriter(), MemberStatus::parse);
  }

  /** Asks a member about its cluster. */
  public static Rpc<Membership> members() {
    return new Rpc<>("etcdserverpb.Cluster/MemberList", new ProtoWriter(), Membership::parse);
  }

  static long numberOf(ProtoReader in, int field) {
    long number = 0;
    while (in.next()) {
      if (in.field() == field) {
        number = in.number();
      }
    }
    return number;
  }

  private static String textOf(ProtoReader in, int field) {
    String text = "";
    while (in.next()) {
      if (in.field() == field) {
        text = in.text();
      }
    }
    return text;
  }

  /** The revision in the header of an answer. */
  static long revision(ProtoReader header) {
    return numberOf(header, 3);
  }
}
