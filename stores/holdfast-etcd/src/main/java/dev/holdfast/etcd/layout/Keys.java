package dev.holdfast.etcd.layout;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.KeyValueText;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;

/**
 * The keys under which everything is kept.
 *
 * <pre>
 *   hf/session/SESSION          a session's record, under its lease
 *   hf/session/SESSION/wait     the request of it for which somebody has begun to wait
 *   hf/session/SESSION/revoke/REQUEST   an operator's note: the request is to give its lease up
 *   hf/lock/NAME/SESSION.N      a request for a lock, holding or waiting
 *   hf/semaphore/NAME/SESSION.N   a request for permits
 *   hf/semaphore/NAME/          how many permits there are
 *   hf/latch/NAME/…             a latch, see {@link LatchKeys}
 * </pre>
 *
 * <p>A name is written with {@code %XX} for each of its bytes that is not a printable ASCII
 * character, and for {@code /} and {@code %}. So no lock's keys lie among those of another.
 *
 * <p>The <i>shared</i> layout is that of etcd's concurrency package for Go, of which {@code etcdctl
 * lock} and etcd's own lock service are made. It knows locks only, and has room for one request of
 * a session for each:
 *
 * <pre>
 *   NAME/LEASE                  a request for a lock; the lease in hexadecimal digits
 *   hf:session:SESSION…         as hf/session/SESSION…; without a '/' it is in no lock's folder
 * </pre>
 */
public final class Keys {

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private final boolean shared;
  private final String sessions;
  private final String locks;
  private final String semaphores;
  private final String latches;

  /** Keys that begin with a prefix. */
  public Keys(String prefix) {
    this(false, prefix, prefix + "/session/", prefix + "/lock/");
  }

  private Keys(boolean shared, String prefix, String sessions, String locks) {
    this.shared = shared;
    this.sessions = sessions;
    this.locks = locks;
    this.semaphores = prefix + "/semaphore/";
    this.latches = prefix + "/latch/";
  }

  /** Keys of the shared layout, all of which begin with a prefix; it may be empty. */
  public static Keys shared(String prefix) {
    return new Keys(true, prefix, prefix + "hf:session:", prefix);
  }

  /** Whether other programs use the same keys, and so tell less than we do. */
  public boolean isShared() {
    return shared;
  }

  /** The id of a session, made of its lease as etcdctl writes it. */
  public static String sessionId(long lease) {
    return String.format(Locale.ROOT, "%016x", lease);
  }

  /** The record of a session. */
  public String session(long lease) {
    return sessions + sessionId(lease);
  }

  /** Where a session hears that somebody has begun to wait. */
  public String waiterNotice(long lease) {
    return session(lease) + "/wait";
  }

  /** Where a session hears that a lease of it is to be given up. */
  public String revocation(long lease, RequestId id) {
    return revocations(lease).first() + id.value();
  }

  /** All leases of a session that are to be given up. */
  public KeyRange revocations(long lease) {
    return KeyRange.startingWith(session(lease) + "/revoke/");
  }

  /** All that is about a session; ids are of one length. */
  public KeyRange sessionRange(long lease) {
    String record = session(lease);
    // '0' follows '/', so the range has the record and what stands below it.
    return new KeyRange(record, record + "0");
  }

  /** All requests for a resource. */
  public KeyRange requests(ResourceId resource) {
    return KeyRange.startingWith(keyPrefix(resource));
  }

  /** All requests for resources of a kind. */
  public KeyRange requests(ResourceKind kind) {
    return KeyRange.startingWith(
        switch (kind) {
          case LOCK -> locks;
          case SEMAPHORE -> semaphores;
          case LATCH -> latches;
        });
  }

  /** Whether a key is about a resource of a kind. */
  public boolean isOfKind(ResourceKind kind, String key) {
    return key.startsWith(requests(kind).first());
  }

  /** The lock of the shared layout that a request is for. */
  public ResourceId lockOf(KeyValue request) {
    String folder = request.key().substring(0, request.key().lastIndexOf('/'));
    return new ResourceId(ResourceKind.LOCK, folder.substring(locks.length()));
  }

  /** The resource that a key is about. */
  public ResourceId resourceOf(ResourceKind kind, String key) {
    String rest = key.substring(requests(kind).first().length());
    int end = rest.indexOf('/');
    return new ResourceId(kind, KeyValueText.decode(end < 0 ? rest : rest.substring(0, end)));
  }

  /**
   * The key of a request for a resource.
   *
   * @param lease the session that asks
   * @param number tells its requests for the resource from each other; 0 in the shared layout
   */
  public String request(ResourceId resource, long lease, int number) {
    return keyPrefix(resource)
        + (shared ? Long.toHexString(lease) : sessionId(lease) + "." + number);
  }

  /** Whether a key that stands among the requests for a resource is one of them. */
  public boolean isRequest(KeyRange requests, KeyValue stored) {
    return !shared
        || (stored.lease() != 0
            && stored.key().equals(requests.first() + Long.toHexString(stored.lease())));
  }

  /** The keys of a latch. */
  public LatchKeys latch(ResourceId latch) {
    return new LatchKeys(requests(latch));
  }

  /** The id of a request that is the last part of a key. */
  public static RequestId requestOf(KeyRange folder, String key) {
    return new RequestId(key.substring(folder.first().length()));
  }

  private String keyPrefix(ResourceId resource) {
    return shared
        ? locks + resource.name() + "/"
        : requests(resource.kind()).first() + escaped(resource.name()) + "/";
  }

  /** The name as it stands in keys. */
  static String escaped(String name) {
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
