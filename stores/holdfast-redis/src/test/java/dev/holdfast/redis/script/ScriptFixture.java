package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A real server for testing one script at a time. State is written and read with ordinary Redis
 * commands, so that a test does not depend on other scripts.
 *
 * <p>A record is the main key of a resource: it stores a lock's exclusive holder or a semaphore's
 * permit count. The sweep index lists the records that the background cleanup (the sweep) checks.
 * {@code docs/protocol/redis.md} describes the stored formats.
 */
final class ScriptFixture implements AutoCloseable {

  static final String LOCK = "n";
  static final String DAY_MILLIS = "86400000";
  static final ShardKeys KEYS = new ShardKeys("hf", 0);

  private static final Map<RedisVersion, RedisServer> SERVERS = new EnumMap<>(RedisVersion.class);

  private final RedisServer server;
  private final RawRedis redis;
  private ResourceId resource = new ResourceId(ResourceKind.LOCK, LOCK);

  private ScriptFixture(RedisServer server) {
    this.server = server;
    this.redis = server.raw();
  }

  /**
   * Returns a fixture on an empty server. The tests of a JVM share one server per version, which
   * stops when the JVM exits.
   */
  static synchronized ScriptFixture on(RedisVersion version) {
    RedisServer server = SERVERS.computeIfAbsent(version, RedisServer::start);
    ScriptFixture fixture = new ScriptFixture(server);
    fixture.redis.command("CONFIG", "SET", "maxmemory", "0");
    fixture.redis.command("FLUSHALL");
    return fixture;
  }

  RawRedis redis() {
    return redis;
  }

  RedisServer server() {
    return server;
  }

  LockKeys lockKeys() {
    return KEYS.lock(resource);
  }

  /** Switches the fixture from the lock to the semaphore of the same name. */
  ScriptFixture semaphore() {
    resource = new ResourceId(ResourceKind.SEMAPHORE, LOCK);
    return this;
  }

  long nowMillis() {
    List<?> time = (List<?>) redis.command("TIME");
    return Long.parseLong(time.get(0).toString()) * 1_000
        + Long.parseLong(time.get(1).toString()) / 1_000;
  }

  /**
   * Stores a session with a TTL of 30 s, the given remaining time, and epoch (connection number) 3.
   */
  ScriptFixture session(String id, long remainingMillis) {
    return session(id, remainingMillis, 30_000);
  }

  ScriptFixture session(String id, long remainingMillis, long ttlMillis) {
    String storedSession = "%013d %010d 3".formatted(nowMillis() + remainingMillis, ttlMillis);
    redis.command("HSET", KEYS.sessions(), id, storedSession);
    return this;
  }

  ScriptFixture session(String id) {
    return session(id, 20_000);
  }

  ScriptFixture expiredSession(String id) {
    return session(id, -1);
  }

  /** Stores pending revocations for a session. */
  ScriptFixture pendingRevocations(String session, String... revocations) {
    String text = (nowMillis() + 86_400_000) + "\n" + String.join("\n", revocations);
    redis.command("HSET", KEYS.sessions(), "!" + session, text);
    return this;
  }

  String revocations(String session) {
    return hashField(KEYS.sessions(), "!" + session);
  }

  /** Stores a sweep index entry for a record that was last used {@code ageMillis} ago. */
  ScriptFixture sweepIndexEntry(String recordKey, long ageMillis) {
    redis.command("HSET", KEYS.sessions(), recordKey, "9" + (nowMillis() - ageMillis) + "000");
    return this;
  }

  boolean isInSweepIndex(String recordKey) {
    return redis.command("HEXISTS", KEYS.sessions(), recordKey).equals(1L);
  }

  /** Returns the record keys that the sweep would check next. */
  List<String> dueForSweep() {
    return ((List<?>) run(Script.SAMPLE_SWEEP_CANDIDATES, KEYS.sessionsAndDescriptions()))
        .stream().map(String::valueOf).toList();
  }

  ScriptFixture sequenceCounter(long sequence) {
    redis.command("HSET", KEYS.sessions(), "#", "%016d".formatted(sequence));
    return this;
  }

  /** Marks a crash of five seconds ago, after which nothing was granted. The counter is 100. */
  ScriptFixture mark(long base) {
    String mark = "9999999999999 %016d %d %d".formatted(100, base, nowMillis() - 5_000);
    redis.command("HSET", KEYS.sessions(), "^", mark);
    return sequenceCounter(100);
  }

  /** Stores a pause with its minimum and its limit, both counted from now. */
  ScriptFixture pause(long minimumMillis, long limitMillis) {
    long now = nowMillis();
    String pause = "9999999999999 %d %d".formatted(now + minimumMillis, now + limitMillis);
    redis.command("HSET", KEYS.sessions(), "@", pause);
    return this;
  }

  /** Stores an exclusive holder without a lease time. */
  ScriptFixture holder(String request, String session) {
    return holder(request, session, 0);
  }

  ScriptFixture holder(String request, String session, long leaseDeadlineMillis) {
    String flag = redis.command("EXISTS", queueKey()).equals(1L) ? "w" : "-";
    String text =
        "%s %013d %016d %s %s thread\tnote"
            .formatted(flag, leaseDeadlineMillis, 7, request, session);
    redis.command("SET", recordKey(), text, "PX", DAY_MILLIS);
    return this;
  }

  /**
   * Stores the placeholder record of a lock that has waiters or shared holders but no exclusive
   * holder.
   */
  ScriptFixture noExclusiveHolder() {
    redis.command("SET", recordKey(), "w 0000000000000 0000000000000000   ", "PX", DAY_MILLIS);
    return this;
  }

  ScriptFixture waiter(String request, String session) {
    return waiter(request, session, "-", "all");
  }

  ScriptFixture waiter(String request, String session, int units) {
    return waiter(request, session, "-", Integer.toString(units));
  }

  ScriptFixture fairWaiter(String request, String session) {
    return waiter(request, session, "f", "all");
  }

  ScriptFixture fairWaiter(String request, String session, int units) {
    return waiter(request, session, "f", Integer.toString(units));
  }

  private ScriptFixture waiter(String request, String session, String flag, String units) {
    String position = String.valueOf((Long) redis.command("ZCARD", queueKey()) + 1);
    redis.command("ZADD", queueKey(), position, request);
    redis.command(
        "HSET",
        waitersKey(),
        request,
        flag + " " + session + " 1700000000000 " + units + " thread\tnote");
    redis.command("PEXPIRE", queueKey(), DAY_MILLIS);
    redis.command("PEXPIRE", waitersKey(), DAY_MILLIS);
    if (isLock() && redis.command("EXISTS", recordKey()).equals(1L)) {
      redis.command("SETRANGE", recordKey(), "0", "w");
    }
    return this;
  }

  /** Stores a shared holder that expires at its session's deadline. */
  ScriptFixture sharedHolder(String request, String session, int units) {
    Object storedSession = redis.command("HGET", KEYS.sessions(), session);
    long expiry =
        storedSession == null
            ? nowMillis() + 20_000
            : Long.parseLong(storedSession.toString().substring(0, 13));
    return sharedHolder(request, session, units, 0, expiry);
  }

  ScriptFixture sharedHolder(
      String request, String session, int units, long leaseDeadlineMillis, long expiryMillis) {
    String text =
        "h %s %016d %d %013d thread\tnote".formatted(session, 7, units, leaseDeadlineMillis);
    redis.command("ZADD", holdersKey(), Long.toString(expiryMillis), request);
    redis.command("HSET", waitersKey(), request, text);
    redis.command("HINCRBY", waitersKey(), "#", Integer.toString(units));
    if (isLock()) {
      noExclusiveHolder();
    }
    return this;
  }

  /** Sets the semaphore's permits. */
  ScriptFixture permits(int count) {
    redis.command("SET", recordKey(), count + " 1000000000000:change-0");
    return this;
  }

  private boolean isLock() {
    return resource.kind() == ResourceKind.LOCK;
  }

  /** Makes the server reject every command that needs memory. */
  ScriptFixture outOfMemory() {
    redis.command("CONFIG", "SET", "maxmemory", "1");
    return this;
  }

  /** Opens a RESP3 connection that is subscribed to a session's channel. */
  RawRedis subscribe(String session) {
    RawRedis subscriber = server.raw();
    subscriber.command("HELLO", "3");
    subscriber.send("SUBSCRIBE", KEYS.channel(session));
    if (subscriber.awaitPush(Duration.ofSeconds(10)).isEmpty()) {
      throw new AssertionError("The subscription was not confirmed");
    }
    return subscriber;
  }

  /** Runs a script as the store does. */
  Object run(Script script, String[] keys, String... arguments) {
    List<String> fields = new ArrayList<>(List.of("EVAL", script.text()));
    fields.add(Integer.toString(keys.length));
    fields.addAll(List.of(keys));
    fields.addAll(List.of(arguments));
    return redis.command(fields.toArray(String[]::new));
  }

  String recordKey() {
    return lockKeys().record();
  }

  String queueKey() {
    return lockKeys().queue();
  }

  String waitersKey() {
    return lockKeys().waiters();
  }

  String holdersKey() {
    return lockKeys().holders();
  }

  /** Returns the units of each shared holder, by request id. */
  Map<String, Integer> sharedHolders() {
    Map<String, Integer> sharedHolders = new TreeMap<>();
    for (Object request : (List<?>) redis.command("ZRANGE", holdersKey(), "0", "-1")) {
      String[] fields = hashField(waitersKey(), request.toString()).split(" ", 6);
      sharedHolders.put(request.toString(), Integer.parseInt(fields[3]));
    }
    return sharedHolders;
  }

  String stringValue(String key) {
    return String.valueOf(redis.command("GET", key));
  }

  String hashField(String key, String field) {
    return String.valueOf(redis.command("HGET", key, field));
  }

  long millisLeft(String key) {
    return (Long) redis.command("PTTL", key);
  }

  /** Returns the holder's request and session, or {@code "none"}. */
  String currentHolder() {
    Object text = redis.command("GET", recordKey());
    if (text == null) {
      return "none";
    }
    String[] fields = text.toString().split(" ", 6);
    return fields[3] + " " + fields[4];
  }

  /** Returns the queued requests in order. */
  List<String> queued() {
    return ((List<?>) redis.command("ZRANGE", queueKey(), "0", "-1"))
        .stream().map(String::valueOf).toList();
  }

  /** Returns the content of every key, omitting the sweep index. */
  Map<String, String> snapshot() {
    Map<String, String> all = new TreeMap<>();
    for (Object rawKey : (List<?>) redis.command("KEYS", "*")) {
      String key = rawKey.toString();
      all.put(
          key,
          switch (String.valueOf(redis.command("TYPE", key))) {
            case "hash" -> sortedFields((List<?>) redis.command("HGETALL", key));
            case "set" -> new TreeSet<>((List<?>) redis.command("SMEMBERS", key)).toString();
            case "zset" -> String.valueOf(redis.command("ZRANGE", key, "0", "-1", "WITHSCORES"));
            default -> stringValue(key);
          });
    }
    return all;
  }

  private static String sortedFields(List<?> pairs) {
    TreeSet<String> fields = new TreeSet<>();
    for (int i = 0; i < pairs.size(); i += 2) {
      if (!pairs.get(i).toString().startsWith("{")) {
        fields.add(pairs.get(i) + "=" + pairs.get(i + 1));
      }
    }
    return fields.toString();
  }

  @Override
  public void close() {
    redis.command("CONFIG", "SET", "maxmemory", "0");
    redis.close();
  }
}
