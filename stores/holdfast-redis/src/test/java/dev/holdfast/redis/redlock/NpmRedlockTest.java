package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.testing.Prerequisites;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Holdfast and npm's {@code redlock} package exclude each other on the same lock, over one node and
 * over five.
 */
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class NpmRedlockTest {

  private static final Duration INSTALL_TIMEOUT = Duration.ofSeconds(60);

  @TempDir static Path folder;

  private static RedlockServers nodes;

  /** A Node.js process that uses npm's redlock. */
  private record Peer(Process process, Writer in, BufferedReader out) implements AutoCloseable {

    static Peer start(int nodeCount) throws IOException {
      List<String> command = new ArrayList<>(List.of("node", "peer.js"));
      for (int node = 0; node < nodeCount; node++) {
        command.add(Integer.toString(nodes.get(node).port()));
      }
      Process process =
          new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true).start();
      return new Peer(
          process,
          process.outputWriter(StandardCharsets.UTF_8),
          process.inputReader(StandardCharsets.UTF_8));
    }

    String send(String line) throws IOException {
      in.write(line + "\n");
      in.flush();
      return Objects.requireNonNull(out.readLine(), "the other program has ended");
    }

    @Override
    public void close() throws IOException {
      in.close();
      process.destroy();
    }
  }

  @BeforeAll
  static void install() throws Exception {
    assumeOnPath("node");
    assumeOnPath("npm");
    try (var script = NpmRedlockTest.class.getResourceAsStream("peer.js")) {
      Files.copy(Objects.requireNonNull(script), folder.resolve("peer.js"));
    }
    Process npm =
        new ProcessBuilder(
                "npm", "install", "--no-audit", "--no-fund", "redlock@4.2.0", "ioredis@6")
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("npm.log").toFile())
            .start();
    boolean ended = npm.waitFor(INSTALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    npm.destroy();
    Prerequisites.assume(
        ended && npm.exitValue() == 0,
        "npm could not install redlock and ioredis from its registry");
    nodes = RedlockServers.start(5);
  }

  private static void assumeOnPath(String program) {
    boolean found =
        List.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator)).stream()
            .anyMatch(part -> Files.isExecutable(Path.of(part, program)));
    Prerequisites.assume(found, "no " + program + " on the PATH");
  }

  @AfterAll
  static void stop() {
    if (nodes != null) {
      nodes.close();
    }
  }

  private static LockClient connect(int nodeCount) {
    return LockClient.connect(
        nodeCount == 1 ? "redis-plain://127.0.0.1:" + nodes.get(0).port() : nodes.uri("&ttl=5s"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void holdfastAndNpmRedlock_excludeEachOther(int nodeCount) throws Exception {
    String name = "shared-" + nodeCount;
    try (LockClient client = connect(nodeCount);
        Peer peer = Peer.start(nodeCount)) {
      DistributedLock lock = client.lock(name);
      assertThat(peer.send("lock " + name + " 20000")).isEqualTo("yes");
      assertThat(lock.tryLock()).isFalse();
      LockView.Holder holder = client.inspect(name).get(0).holders().get(0);
      assertThat(holder.party()).isEqualTo(LockView.Party.UNKNOWN);
      assertThat(peer.send("extend " + name + " 20000")).isEqualTo("yes");
      assertThat(lock.tryLock()).isFalse();
      assertThat(peer.send("unlock " + name)).isEqualTo("yes");

      assertThat(lock.tryLock()).isTrue();
      assertThat(peer.send("lock " + name + " 20000")).startsWith("no ");
      assertThat(lock.isHeldByCurrentThread()).isTrue();
      lock.unlock();
      assertThat(peer.send("lock " + name + " 20000")).isEqualTo("yes");
      assertThat(peer.send("unlock " + name)).isEqualTo("yes");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void npmLockExpires_holdfastAcquiresIt(int nodeCount) throws Exception {
    String name = "expires-" + nodeCount;
    try (LockClient client = connect(nodeCount);
        Peer peer = Peer.start(nodeCount)) {
      // The peer fails if acquiring takes longer than the TTL.
      assertThat(peer.send("lock " + name + " 4000")).isEqualTo("yes");
      assertThat(client.lock(name).tryLock(30, TimeUnit.SECONDS)).isTrue();
      client.lock(name).unlock();
    }
  }
}
