package dev.holdfast.redis.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AsyncConnectionsTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @AutoClose private final RedisServer server = RedisServer.start();

  /** Acquires and releases a lock. */
  public static final class Main {
    public static void main(String[] arguments) throws Exception {
      try (LockClient client = LockClient.connect(arguments[0])) {
        client.lock("a").acquire(TIMEOUT).close();
      }
    }
  }

  @Test
  void client_buildsNoSynchronousProxy(@TempDir Path folder) throws IOException {
    Path classLoadLog = folder.resolve("classes");
    // With RESP2, the client opens both a command connection and a pub/sub connection.
    String uri = server.uri() + "?protocol=resp2&connectTimeout=1m&timeout=30s";
    try (LineProcess child =
        ChildJvm.of(Main.class, uri)
            .options("-XX:+BytecodeVerificationRemote", "-Xlog:class+load:file=" + classLoadLog)
            .start()) {
      assertThat(child.awaitExit(TIMEOUT)).as("%s", child.errorLines()).isZero();
    }
    assertThat(Files.readAllLines(classLoadLog))
        .anyMatch(line -> line.contains("io.lettuce.core.RedisClient "))
        .filteredOn(line -> line.contains("SyncInvocationHandler "))
        .isEmpty();
  }

  @Test
  void syncAndReactiveApis_workOnDemand() throws InterruptedException {
    ClientResources resources = ClientResources.create();
    RedisURI uri = RedisURI.create(server.uri());
    try (RedisClient client = new QuietClient(resources)) {
      for (var connection : List.of(client.connect(uri), client.connectPubSub(uri))) {
        assertThat(connection.sync().ping()).isEqualTo("PONG");
        assertThat(connection.reactive().ping().block(TIMEOUT)).isEqualTo("PONG");
      }
    } finally {
      assertThat(resources.shutdown().await(TIMEOUT.toMillis())).isTrue();
    }
  }
}
