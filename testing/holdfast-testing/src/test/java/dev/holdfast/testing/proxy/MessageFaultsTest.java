package dev.holdfast.testing.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the {@link TcpProxy} faults that drop, delay or hold back individual Redis messages. A trap
 * is a fault that triggers once, on the first matching message.
 */
class MessageFaultsTest {

  private static final Duration SHORT = Duration.ofMillis(200);
  private static final Duration LONG = Duration.ofSeconds(10);

  private static RedisServer server;
  private TcpProxy proxy;
  private RawRedis direct;
  private RawRedis proxied;

  @BeforeAll
  static void startServer() {
    server = RedisServer.start();
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @BeforeEach
  void open() throws IOException {
    proxy = TcpProxy.to(server.host(), server.port());
    direct = server.raw();
    direct.command("FLUSHALL");
    proxied = connect();
  }

  @AfterEach
  void close() {
    proxied.close();
    direct.close();
    proxy.close();
  }

  private RawRedis connect() throws IOException {
    return RawRedis.connect(proxy.host(), proxy.port());
  }

  @Test
  void dropRequest_withSilence_alsoDropsAllLaterRequests() {
    FaultTrap trap = proxy.dropRequest(MessageMatcher.command("set"), AfterDrop.SILENCE);
    assertThat(proxied.command("PING")).isEqualTo("PONG");

    proxied.send("SET", "k", "v");
    proxied.send("INCR", "counter");

    trap.awaitTriggered(LONG);
    assertThat(proxied.awaitPush(SHORT)).isEmpty();
    assertThat(direct.command("EXISTS", "k", "counter")).isEqualTo(0L);
  }

  @Test
  void dropRequest_withCut_closesTheConnection() {
    proxy.dropRequest(MessageMatcher.command("SET"), AfterDrop.CUT);

    proxied.send("SET", "k", "v");

    assertThatThrownBy(proxied::receive).isInstanceOf(UncheckedIOException.class);
    assertThat(direct.command("GET", "k")).isNull();
  }

  @Test
  void dropReply_requestIsStillExecuted() {
    FaultTrap trap = proxy.dropReply(MessageMatcher.containing("second"), AfterDrop.CUT);
    proxied.send("RPUSH", "list", "first");
    proxied.send("RPUSH", "list", "second");
    proxied.send("PING");

    assertThat(proxied.receive()).isEqualTo(1L);
    assertThatThrownBy(proxied::receive).isInstanceOf(UncheckedIOException.class);
    trap.awaitTriggered(LONG);
    assertThat(direct.command("LLEN", "list")).isEqualTo(2L);
  }

  @Test
  void dropReply_nthWithSilence_dropsLaterRepliesToo() {
    proxy.dropReply(MessageMatcher.next().nth(3), AfterDrop.SILENCE);

    assertThat(proxied.command("INCR", "counter")).isEqualTo(1L);
    assertThat(proxied.command("INCR", "counter")).isEqualTo(2L);
    proxied.send("INCR", "counter");
    proxied.send("INCR", "counter");

    assertThat(proxied.awaitPush(SHORT)).isEmpty();
    await().until(() -> "4".equals(direct.command("GET", "counter")));
  }

  @Test
  void dropPush_resp3_dropsOnlyThatPush() {
    proxied.command("HELLO", "3");
    proxied.send("SUBSCRIBE", "news");
    assertThat(proxied.awaitPush(LONG)).contains(List.of("subscribe", "news", 1L));
    FaultTrap trap = proxy.dropPush(2);

    direct.command("PUBLISH", "news", "a");
    direct.command("PUBLISH", "news", "b");
    direct.command("PUBLISH", "news", "c");

    assertThat(proxied.awaitPush(LONG)).contains(List.of("message", "news", "a"));
    assertThat(proxied.awaitPush(LONG)).contains(List.of("message", "news", "c"));
    assertThat(trap.isTriggered()).isTrue();
    assertThat(proxied.command("PING")).isEqualTo("PONG");
    assertThat(proxy.pushes()).isEqualTo(3);
  }

  @Test
  void dropPush_resp2_recognizesPublishedMessages() {
    proxied.send("SUBSCRIBE", "news", "sport");
    assertThat(proxied.receive()).isEqualTo(List.of("subscribe", "news", 1L));
    assertThat(proxied.receive()).isEqualTo(List.of("subscribe", "sport", 2L));
    proxy.dropPush(1);

    direct.command("PUBLISH", "news", "a");
    direct.command("PUBLISH", "sport", "b");

    assertThat(proxied.receive()).isEqualTo(List.of("message", "sport", "b"));
  }

  @Test
  void delayPushes_repliesOvertakeThem() {
    proxied.command("HELLO", "3");
    proxied.send("SUBSCRIBE", "news");
    assertThat(proxied.awaitPush(LONG)).isPresent();
    proxy.delayPushes(Duration.ofSeconds(2));

    direct.command("PUBLISH", "news", "a");
    direct.command("PUBLISH", "news", "b");
    long start = System.nanoTime();
    assertThat(proxied.command("PING")).isEqualTo("PONG");
    Duration reply = Duration.ofNanos(System.nanoTime() - start);
    assertThat(proxied.awaitPush(LONG)).contains(List.of("message", "news", "a"));
    Duration push = Duration.ofNanos(System.nanoTime() - start);

    assertThat(proxied.awaitPush(LONG)).contains(List.of("message", "news", "b"));
    assertThat(push.minus(reply)).isGreaterThan(Duration.ofMillis(200));
  }

  @Test
  void cutAfter_executesTheMatchingRequest_thenClosesTheConnection() throws IOException {
    FaultTrap trap = proxy.cutAfter(MessageMatcher.command("INCR").nth(2));

    assertThat(proxied.command("INCR", "counter")).isEqualTo(1L);
    proxied.send("INCR", "counter");

    assertThatThrownBy(proxied::receive).isInstanceOf(UncheckedIOException.class);
    trap.awaitTriggered(LONG);
    await().until(() -> "2".equals(direct.command("GET", "counter")));
    try (RawRedis next = connect()) {
      assertThat(next.command("INCR", "counter")).isEqualTo(3L);
    }
  }

  @Test
  void heldRequest_whenReleased_executesBeforeLaterRequests() {
    HeldRequest held = proxy.hold(MessageMatcher.containing("held"));
    proxied.send("RPUSH", "list", "before");
    proxied.send("RPUSH", "list", "held");
    proxied.send("RPUSH", "list", "behind");
    held.awaitIntercepted(LONG);
    assertThat(proxied.receive()).isEqualTo(1L);
    direct.command("RPUSH", "list", "other");

    held.release();

    assertThat(proxied.receive()).isEqualTo(3L);
    assertThat(proxied.receive()).isEqualTo(4L);
    assertThat(direct.command("LRANGE", "list", "0", "-1"))
        .isEqualTo(List.of("before", "other", "held", "behind"));
  }

  @Test
  void heldRequest_releasedAfterClientClosed_stillExecutes() {
    HeldRequest held = proxy.hold(MessageMatcher.command("SET"));
    proxied.send("SET", "k", "late");
    held.awaitIntercepted(LONG);
    proxied.close();
    assertThat(direct.command("GET", "k")).isNull();

    held.release();

    await().until(() -> "late".equals(direct.command("GET", "k")));
    await().until(() -> proxy.connectionsOpen() == 0);
  }

  @Test
  void heldRequest_releasedAfterConnectionCut_stillExecutes() throws IOException {
    HeldRequest held = proxy.hold(MessageMatcher.command("SET"));
    proxied.send("SET", "k", "late");
    held.awaitIntercepted(LONG);
    proxy.cut();
    assertThatThrownBy(proxied::receive).isInstanceOf(UncheckedIOException.class);
    try (RawRedis next = connect()) {
      next.command("SET", "k", "new");

      held.release();

      await().until(() -> "late".equals(next.command("GET", "k")));
    }
  }

  @Test
  void heldRequest_whenDiscarded_neverExecutes() {
    HeldRequest held = proxy.hold(MessageMatcher.command("SET"));
    proxied.send("SET", "k", "late");
    held.awaitIntercepted(LONG);
    proxied.close();

    held.discard();

    await().until(() -> proxy.connectionsOpen() == 0);
    assertThat(direct.command("GET", "k")).isNull();
  }

  @Test
  void blackHoleSubscribers_affectsOnlyCurrentSubscribers() throws IOException {
    proxied.send("SUBSCRIBE", "news");
    assertThat(proxied.receive()).isEqualTo(List.of("subscribe", "news", 1L));
    try (RawRedis other = connect()) {
      assertThat(other.command("PING")).isEqualTo("PONG");

      assertThat(proxy.blackHoleSubscribers()).isEqualTo(1);

      assertThat(direct.command("PUBLISH", "news", "a")).as("receivers").isEqualTo(1L);
      await().until(() -> proxy.pushes() == 1);
      assertThat(proxied.awaitPush(SHORT)).isEmpty();
      assertThat(other.command("PING")).isEqualTo("PONG");
    }
    try (RawRedis later = connect()) {
      later.send("SUBSCRIBE", "news");
      assertThat(later.receive()).isEqualTo(List.of("subscribe", "news", 1L));
    }
  }

  @Test
  void restore_disarmsTraps() {
    FaultTrap trap = proxy.dropRequest(MessageMatcher.command("SET"), AfterDrop.CUT);
    proxy.delay(Direction.TO_SERVER, Duration.ofHours(1));
    proxy.restore();

    assertThat(proxied.command("SET", "k", "v")).isEqualTo("OK");
    assertThat(trap.isTriggered()).isFalse();
    assertThatThrownBy(() -> trap.awaitTriggered(Duration.ZERO))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("number 1 of SET");
  }

  @Test
  void twoTraps_triggerOnConsecutiveMessages() {
    FaultTrap first = proxy.dropPush(1);
    FaultTrap second = proxy.dropPush(1);
    proxied.command("HELLO", "3");
    proxied.send("SUBSCRIBE", "news");
    assertThat(proxied.awaitPush(LONG)).isPresent();

    direct.command("PUBLISH", "news", "a");
    direct.command("PUBLISH", "news", "b");
    direct.command("PUBLISH", "news", "c");

    assertThat(proxied.awaitPush(LONG)).contains(List.of("message", "news", "c"));
    assertThat(first.isTriggered()).isTrue();
    assertThat(second.isTriggered()).isTrue();
  }
}
