package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.RevokeMode;
import dev.holdfast.testing.ProjectFiles;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.EtcdServer;
import io.etcd.jetcd.Client;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes through jetcd that are fenced with an {@link EtcdEntry}. */
class EtcdEntryTest {

  private static final Duration WAIT = Duration.ofSeconds(20);

  /** A new JVM starts slowly on a busy machine. */
  private static final Duration JVM_START_TIMEOUT = Duration.ofSeconds(60);

  private static EtcdServer server;
  private static Client jetcd;

  @BeforeAll
  static void start() {
    server = EtcdServer.start();
    jetcd = Client.builder().endpoints("http://" + server.hostAndPort()).build();
  }

  @AfterAll
  static void stop() {
    jetcd.close();
    server.close();
  }

  private static boolean write(EtcdEntry entry, String value) throws Exception {
    return GuardedWrite.to(jetcd, entry, "report", value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "?layout=concurrency"})
  void write_succeedsWhileLeaseIsHeld_andIsRejectedAfterRelease(String layout) throws Exception {
    try (LockClient client = LockClient.connect(server.uri() + layout)) {
      Lease lease = client.lock("a b/ü").acquire(WAIT);
      EtcdEntry entry = EtcdEntry.of(lease);
      assertThat(write(entry, "first")).isTrue();
      assertThat(write(entry, "again")).isTrue();
      lease.close();
      assertThat(write(entry, "free")).isFalse();
      try (Lease next = client.lock("a b/ü").acquire(WAIT)) {
        assertThat(write(entry, "late")).isFalse();
        assertThat(write(EtcdEntry.of(next), "next")).isTrue();
      }
      assertThatThrownBy(() -> EtcdEntry.of(lease))
          .isInstanceOf(LockLostException.class)
          .hasMessageContaining("'a b/ü': it was released");
    }
  }

  @Test
  void raisedTokens_doNotChangeTheCreateRevision() throws Exception {
    try (LockClient client = LockClient.connect(server.uri() + "?prefix=raised")) {
      client.raiseTokens(1L << 60);
      Lease lease = client.lock("n").acquire(WAIT);
      EtcdEntry entry = EtcdEntry.of(lease);
      assertThat(write(entry, "held")).isTrue();
      lease.close();
      assertThat(write(entry, "free")).isFalse();
    }
  }

  @Test
  void sessionExpiredOrLeaseRevoked_writeIsRejected() throws Exception {
    try (LockClient holder = LockClient.connect(server.uri());
        LockClient other = LockClient.connect(server.uri())) {
      EtcdEntry lost = EtcdEntry.of(holder.lock("n").acquire(WAIT));
      server.raw().revoke(server.raw().keys("hf/lock/n/").get(0).lease());
      assertThat(write(lost, "late")).isFalse();

      Lease lease = holder.lock("n").acquire(WAIT);
      EtcdEntry revoked = EtcdEntry.of(lease);
      assertThat(write(revoked, "in time")).isTrue();
      other.revoke("n", lease.fencingToken(), RevokeMode.FORCE, WAIT);
      assertThat(write(revoked, "late")).isFalse();
      await().atMost(WAIT).until(() -> lease.lossReason().isPresent());
      assertThatThrownBy(() -> EtcdEntry.of(lease))
          .isInstanceOf(LockLostException.class)
          .hasMessageContaining("the lease was lost: an operator revoked it");
    }
  }

  @Test
  @Tag("slow")
  void processPausedPastItsLease_writeIsRejected_andLossIsDetected() throws Exception {
    String uri = server.uri() + "?ttl=5s";
    try (LineProcess paused = ChildJvm.of(WritingProcess.class, uri, "paused").start();
        LockClient other = LockClient.connect(server.uri())) {
      paused.await("ready", JVM_START_TIMEOUT);
      paused.send("in time");
      assertThat(paused.await("held", WAIT)).isEqualTo("held true, written true");
      paused.pause();
      try (Lease next = other.lock("paused").acquire(WAIT)) {
        assertThat(write(EtcdEntry.of(next), "next holder")).isTrue();
        paused.resume();
        paused.send("late");
        assertThat(paused.await("held", WAIT)).isEqualTo("held false, written false");
      }
      assertThat(server.raw().keys("report"))
          .singleElement()
          .extracting("value")
          .isEqualTo("next holder");
    }
  }

  /**
   * Threads of one client can pass a lock to each other without releasing it in etcd. {@link
   * EtcdEntry#of} must prevent that, or successive holders would share an entry.
   */
  @Test
  void threadsOfOneClient_getDistinctEntries() throws Exception {
    List<EtcdEntry> entries = new ArrayList<>();
    try (LockClient client = LockClient.connect(server.uri())) {
      Lease first = client.lock("local").acquire(WAIT);
      List<CompletableFuture<Lease>> waiting = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        waiting.add(client.lock("local").acquireAsync(WAIT).toCompletableFuture());
      }
      EtcdEntry firstEntry = EtcdEntry.of(first);
      entries.add(firstEntry);
      first.close();
      assertThat(write(firstEntry, "late")).isFalse();
      for (CompletableFuture<Lease> next : waiting) {
        try (Lease lease = next.get(WAIT.toSeconds(), TimeUnit.SECONDS)) {
          entries.add(EtcdEntry.of(lease));
        }
      }
    }
    assertThat(entries).doesNotHaveDuplicates().hasSize(5);
  }

  @Test
  void multiLock_hasOneEntryPerLock() throws Exception {
    try (LockClient client = LockClient.connect(server.uri());
        Lease both = client.multiLock(List.of(client.lock("x"), client.lock("y"))).acquire(WAIT)) {
      for (Lease member : both.members()) {
        assertThat(write(EtcdEntry.of(member), member.name())).isTrue();
      }
      assertThatThrownBy(() -> EtcdEntry.of(both))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("members()");
    }
  }

  @Test
  void leaseOfAnotherStore_isRefused() throws Exception {
    try (LockClient client = LockClient.connect("memory:");
        Lease lease = client.lock("n").acquire(WAIT)) {
      assertThatThrownBy(() -> EtcdEntry.of(lease))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("not the lease of an etcd lock");
    }
  }

  @Test
  void documentedTransaction_matchesTheTestedOne() throws Exception {
    String page = ProjectFiles.read("docs/guards.md");
    int begin = page.indexOf("TxnResponse answer =");
    String documentedCode =
        page.substring(begin, page.indexOf("```", begin)).replaceAll("\\s+", " ");
    Path source = Path.of("src", "test", "java", "dev", "holdfast", "etcd", "GuardedWrite.java");
    assertThat(Files.readString(source).replaceAll("\\s+", " ")).contains(documentedCode);
  }
}
