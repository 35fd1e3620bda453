package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.ProjectFiles;
import dev.holdfast.testing.server.EtcdServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Runs the console transcript in docs/protocol/etcd.md, and compares the output with the documented
 * output.
 */
class ProtocolPageTest {

  private static final Path PAGE = ProjectFiles.path("docs/protocol/etcd.md");
  private static final Pattern TRANSCRIPT = Pattern.compile("(?s)```console\n(.*?)```");
  private static final Duration WAIT = Duration.ofSeconds(10);

  private static LockClient client(EtcdServer server, String name) {
    return LockClient.builder(server.uri()).clientName(name).connect();
  }

  /** Replaces the values that differ between runs with placeholders. */
  private static List<String> normalize(String text) {
    return text.lines()
        .filter(line -> !line.isBlank())
        .map(line ->
            line.replaceAll("\\b[0-9a-f]{16}\\b", "SESSION")
                .replaceAll("[A-Za-z0-9_-]{16}\\.\\d+", "REQUEST")
                .replaceAll("(since|host|pid)=\\S+", "$1=…"))
        .toList();
  }

  private static String run(String command, EtcdServer server) throws Exception {
    String localCommand = command.replace("etcdctl", "etcdctl --endpoints " + server.hostAndPort());
    Process process =
        new ProcessBuilder("bash", "-c", "export ETCDCTL_API=3; " + localCommand)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  @Test
  void commands_printTheDocumentedOutput() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LockClient billing = client(server, "billing");
        LockClient reports = client(server, "reports");
        Lease held = billing.lock("orders").note("nightly run").acquire(WAIT)) {
      CompletableFuture<Lease> waiting =
          reports.lock("orders").acquireAsync(WAIT).toCompletableFuture();
      Awaitility.await()
          .until(() ->
              !server.raw().keys("hf/session/").stream()
                  .filter(stored -> stored.key().endsWith("/wait"))
                  .toList()
                  .isEmpty());
      Matcher transcript = TRANSCRIPT.matcher(Files.readString(PAGE));
      assertThat(transcript.find()).isTrue();
      for (String commandAndOutput : transcript.group(1).substring(2).split("(?m)^\\$ ", -1)) {
        String command = commandAndOutput.substring(0, commandAndOutput.indexOf('\n'));
        assertThat(normalize(run(command, server)))
            .as(command)
            .isEqualTo(normalize(commandAndOutput.substring(commandAndOutput.indexOf('\n'))));
      }
      held.close();
      waiting.get().close();
    }
  }
}
