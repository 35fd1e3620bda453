package dev.holdfast.etcd.wire;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;

/**
 * Factories for the etcd calls that Holdfast uses. The numeric literals are protobuf field numbers
 * from etcd's {@code rpc.proto}.
 */
public final class Rpcs {

  /** The streaming method that renews a lease. Each call exchanges a single message. */
  public static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";

  /** The streaming method for watches. */
  public static final String WATCH = "etcdserverpb.Watch/Watch";

  private static final SecureRandom RANDOM = new SecureRandom();

  private Rpcs() {}

  /** A random, positive lease id. */
  public static long newLeaseId() {
    return RANDOM.nextLong() >>> 1 | 1;
  }

  /** A transaction, which atomically runs one of its two branches. */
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

  /** An unconditional transaction: runs the operations atomically, with linearizable reads. */
  public static Rpc<TxnResult> read(Op... ops) {
    return read(List.of(ops));
  }

  /** An unconditional transaction: runs the operations atomically, with linearizable reads. */
  public static Rpc<TxnResult> read(List<Op> ops) {
    return txn(List.of(), ops, List.of());
  }

  /**
   * Grants a lease. Its TTL is rounded up to whole seconds.
   *
   * @return the granted TTL in seconds, which is at least the requested one
   */
  public static Rpc<Long> grant(long lease, Duration ttl) {
    long ttlSeconds = Math.max(1, ttl.plusNanos(999_999_999).toSeconds());
    return new Rpc<>(
        "etcdserverpb.Lease/LeaseGrant",
        new ProtoWriter().number(1, ttlSeconds).number(2, lease),
        in -> numberOf(in, 3));
  }

  /** Revokes a lease, which deletes the keys attached to it. */
  public static Rpc<Long> revoke(long lease) {
    return new Rpc<>(
        "etcdserverpb.Lease/LeaseRevoke", new ProtoWriter().number(1, lease), in -> lease);
  }

  /**
   * Renews a lease once.
   *
   * @return its TTL in seconds; 0 if it has expired
   */
  public static Rpc<Long> keepAlive(long lease) {
    return new Rpc<>(KEEP_ALIVE, new ProtoWriter().number(1, lease), in -> numberOf(in, 3));
  }

  /**
   * Queries the remaining time of a lease.
   *
   * @return seconds; negative if it has expired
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

  /** Opens a watch stream, creates one watch, and ends the stream after the first response. */
  public static Rpc<WatchMessage> trialWatch(long watchId, KeyRange range) {
    return new Rpc<>(WATCH, WatchMessage.createRequest(watchId, range), WatchMessage::read);
  }

  /** Queries a member's status. */
  public static Rpc<MemberStatus> status() {
    return new Rpc<>("etcdserverpb.Maintenance/Status", new ProtoWriter(), MemberStatus::parse);
  }

  /** Queries the cluster's membership. */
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

  /** Parses the revision from a response header. */
  static long revision(ProtoReader header) {
    return numberOf(header, 3);
  }
}
