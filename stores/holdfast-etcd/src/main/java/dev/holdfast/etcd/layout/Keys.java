package dev.holdfast.etcd.layout;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.KeyValueCodec;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;

/**
 * Builds and parses the keys of both layouts.
 *
 * <pre>
 * hf/floor                           what raises the sequences above the revisions
 * hf/session/SESSION                 the session's record, attached to its lease
 * hf/session/SESSION/wait            the id of a holder that has a new waiter
 * hf/session/SESSION/revoke/REQUEST  a revocation notice for the request
 * hf/activity/SESSION                its report of long holds and waits
 * hf/lock/NAME/SESSION.N             a lock request, holding or waiting
 * hf/semaphore/NAME/SESSION.N        a request for permits
 * hf/semaphore/NAME/                 the number of permits
 * hf/latch/NAME/…                    a latch, see {@link LatchKeys}
 * </pre>
 *
 * <p>In names, {@code /}, {@code %} and every byte that is not printable ASCII are escaped as
 * {@code %XX}, so the key ranges of two locks never overlap.
 *
 * <p>The <i>concurrency</i> layout is that of etcd's Go concurrency package, which {@code etcdctl
 * lock} and etcd's lock service use. It supports only locks, with one request per session and lock:
 *
 * <pre>
 * NAME/LEASE           a lock request; the lease id is hexadecimal
 * hf:session:SESSION…  as hf/session/SESSION…; the ':' keeps it out of every lock's range
 * </pre>
 */
public final class Keys {

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private final boolean concurrencyLayout;
  private final String sessions;
  private final String locks;
  private final String semaphores;
  private final String latches;
  private final String floor;
  private final String activity;

  /** Creates the default layout under a prefix. */
  public Keys(String prefix) {
    this(false, prefix, prefix + "/session/", prefix + "/lock/");
  }

  private Keys(boolean concurrencyLayout, String prefix, String sessions, String locks) {
    this.concurrencyLayout = concurrencyLayout;
    this.sessions = sessions;
    this.locks = locks;
    this.semaphores = prefix + "/semaphore/";
    this.latches = prefix + "/latch/";
    this.floor = prefix + "/floor";
    this.activity = concurrencyLayout ? sessions + "activity:" : prefix + "/activity/";
  }

  /** Creates the concurrency layout under a prefix, which may be empty. */
  public static Keys concurrencyLayout(String prefix) {
    return new Keys(true, prefix, prefix + "hf:session:", prefix);
  }

  /**
   * Whether this is the concurrency layout, whose keys other programs also use. The keys that those
   * programs write carry no Holdfast metadata.
   */
  public boolean isConcurrencyLayout() {
    return concurrencyLayout;
  }

  /** The id of a session: its lease id, formatted as etcdctl does. */
  public static String sessionId(long lease) {
    return String.format(Locale.ROOT, "%016x", lease);
  }

  /** The key that raises the sequences. Only the default layout has it. */
  public String floor() {
    return floor;
  }

  /** The range of the keys of all sessions. */
  public KeyRange sessions() {
    return KeyRange.startingWith(sessions);
  }

  /** The key that exists while a session is alive, and identifies its client. */
  public String session(long lease) {
    return sessions + sessionId(lease);
  }

  /** The key that notifies a session of a new waiter. */
  public String waiterNotice(long lease) {
    return session(lease) + "/wait";
  }

  /** The key of a session's report of long holds and waits. */
  public String activity(long lease) {
    return activity + sessionId(lease);
  }

  /** The range of all sessions' reports. */
  public KeyRange activities() {
    return KeyRange.startingWith(activity);
  }

  /** The key that notifies a session of the revocation of a request. */
  public String revocation(long lease, RequestId id) {
    return revocations(lease).first() + id.value();
  }

  /** The range of a session's revocation notices. */
  public KeyRange revocations(long lease) {
    return KeyRange.startingWith(session(lease) + "/revoke/");
  }

  /** The range of all keys of a session. Session ids have a fixed length. */
  public KeyRange sessionRange(long lease) {
    String sessionKey = session(lease);
    // '0' follows '/' in ASCII, so the range covers the session's key and all keys that extend it
    // with '/'.
    return new KeyRange(sessionKey, sessionKey + "0");
  }

  /** The range of a resource's keys. */
  public KeyRange rangeOf(ResourceId resource) {
    return KeyRange.startingWith(keyPrefix(resource));
  }

  /** The range of the keys of all resources of one kind. */
  public KeyRange rangeOf(ResourceKind kind) {
    return KeyRange.startingWith(
        switch (kind) {
          case LOCK -> locks;
          case SEMAPHORE -> semaphores;
          case LATCH -> latches;
        });
  }

  /** Whether a key belongs to a resource of the given kind. */
  public boolean isOfKind(ResourceKind kind, String key) {
    return key.startsWith(rangeOf(kind).first());
  }

  /** The lock that a request key of the concurrency layout belongs to. */
  public ResourceId lockOf(KeyValue request) {
    String parent = request.key().substring(0, request.key().lastIndexOf('/'));
    return new ResourceId(ResourceKind.LOCK, parent.substring(locks.length()));
  }

  /** The resource that a key belongs to. */
  public ResourceId resourceOf(ResourceKind kind, String key) {
    String rest = key.substring(rangeOf(kind).first().length());
    int end = rest.indexOf('/');
    return new ResourceId(kind, KeyValueCodec.decode(end < 0 ? rest : rest.substring(0, end)));
  }

  /**
   * The key of a request for a resource.
   *
   * @param lease the requesting session
   * @param number distinguishes the session's requests for this resource; 0 in the concurrency
   *     layout
   */
  public String requestKey(ResourceId resource, long lease, int number) {
    return keyPrefix(resource)
        + (concurrencyLayout ? Long.toHexString(lease) : sessionId(lease) + "." + number);
  }

  /** Whether a key in a resource's range is a request, rather than unrelated data. */
  public boolean isRequest(KeyRange requests, KeyValue stored) {
    return !concurrencyLayout
        || (stored.lease() != 0
            && stored.key().equals(requests.first() + Long.toHexString(stored.lease())));
  }

  /** The keys of a latch. */
  public LatchKeys latch(ResourceId latch) {
    return new LatchKeys(rangeOf(latch));
  }

  /** Extracts the request id from the end of a key. */
  public static RequestId requestIdOf(KeyRange parent, String key) {
    return new RequestId(key.substring(parent.first().length()));
  }

  private String keyPrefix(ResourceId resource) {
    return concurrencyLayout
        ? locks + resource.name() + "/"
        : rangeOf(resource.kind()).first() + escape(resource.name()) + "/";
  }

  /** Escapes a name for use in keys. */
  static String escape(String name) {
    StringBuilder text = new StringBuilder(name.length() + 8);
    for (byte b : name.getBytes(StandardCharsets.UTF_8)) {
      if (b <= ' ' || b > '~' || b == '/' || b == '%') {
        text.append('%').append(HEX.toHexDigits(b));
      } else {
        text.append((char) b);
      }
    }
    return text.toString();
  }
}
