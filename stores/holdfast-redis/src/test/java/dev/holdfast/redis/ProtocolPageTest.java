package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.ProjectFiles;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Runs every console command of the protocol documentation and compares its output. */
class ProtocolPageTest {

  private static final Path PAGE = ProjectFiles.path("docs/protocol/redis.md");
  private static final String FIRST_SESSION = "A".repeat(22);
  private static final String SECOND_SESSION = "B".repeat(22);

  private record ConsoleExample(String command, List<String> output) {}

  private static List<ConsoleExample> readExamples() throws Exception {
    List<ConsoleExample> examples = new ArrayList<>();
    boolean console = false;
    for (String line : Files.readAllLines(PAGE)) {
      if (line.startsWith("```")) {
        console = line.equals("```console");
      } else if (console && line.startsWith("$ ")) {
        examples.add(new ConsoleExample(line.substring(2), new ArrayList<>()));
      } else if (console) {
        examples.get(examples.size() - 1).output().add(line);
      }
    }
    return examples;
  }

  /** Masks the numbers that vary between runs, and sorts the lines because sets are unordered. */
  private static List<String> normalize(Stream<String> lines) {
    return lines
        .map(line -> line.replaceAll("\\b[0-9]{10,16}\\b", "N").replaceAll("^[0-9]+$", "N"))
        .sorted()
        .toList();
  }

  @TestFactory
  Stream<DynamicTest> commands_printTheDocumentedOutput() throws Exception {
    RedisServer server = RedisServer.start(RedisVersion.DISTRIBUTION.assumeAvailable());
    Peer billing = Peer.connect(server.uri(), "billing", "host-1", 4711);
    Peer reports = Peer.connect(server.uri(), "reports", "host-2", 4712);
    billing.request(request("Ab3dE6gH.7", "worker-3", "nightly run"));
    reports.request(request("Xy9zW2vU.3", "main", ""));
    await().until(() -> billing.log.count(Event.OthersWait.class) == 1);
    billing.request(unitsRequest("Ab3dE6gH.8", Peer.lock("report"), 1, "worker-3"));
    reports.request(unitsRequest("Xy9zW2vU.4", Peer.lock("report"), 1, "main"));
    ResourceId printers = new ResourceId(ResourceKind.SEMAPHORE, "printers");
    RequestId change = new RequestId("Ab3dE6gH.9");
    Peer.get(
        billing
            .session()
            .changePermits(new PermitsChange(change, printers, PermitsChange.Action.SET, 5)));
    reports.request(unitsRequest("Xy9zW2vU.5", printers, 3, "main"));
    prepareLatch(billing, reports);
    List<ConsoleExample> examples = readExamples();
    assertThat(examples).hasSizeGreaterThan(10);
    return examples.stream()
        .map(example ->
            DynamicTest.dynamicTest(
                example.command(), () -> check(example, server.port(), billing, reports)))
        .onClose(() -> {
          closeQuietly(billing);
          closeQuietly(reports);
          server.close();
        });
  }

  /** Creates a latch with a count of 3, counts it down once, and adds one waiter. */
  private static void prepareLatch(Peer billing, Peer reports) throws Exception {
    ResourceId latch = new ResourceId(ResourceKind.LATCH, "parts");
    RequestId setter = new RequestId("Ab3dE6gH.10");
    LatchAnswer started =
        Peer.get(billing.session().latch(new LatchRequest.SetCount(setter, latch, 0, 3)));
    long round = ((LatchAnswer.Applied) started).state().round();
    RequestId counter = new RequestId("Ab3dE6gH.11");
    Peer.get(billing.session().latch(new LatchRequest.CountDown(counter, latch, round)));
    RequestId waiter = new RequestId("Xy9zW2vU.6");
    Peer.get(reports.session().latch(new LatchRequest.Await(waiter, latch)));
  }

  private static void closeQuietly(Peer peer) {
    try {
      peer.close();
    } catch (Exception failure) {
      throw new IllegalStateException(failure);
    }
  }

  private static Request request(String id, String thread, String note) {
    return new Request(
        new RequestId(id), Peer.lock("orders"), true, false, Optional.empty(), thread, note);
  }

  private static Request unitsRequest(String id, ResourceId resource, int units, String thread) {
    return new Request(
        new RequestId(id), resource, units, true, false, Optional.empty(), thread, "");
  }

  private static void check(ConsoleExample example, int port, Peer first, Peer second)
      throws Exception {
    String command =
        example
            .command()
            .replace("redis-cli", "redis-cli -p " + port)
            .replace(FIRST_SESSION, first.session().id())
            .replace(SECOND_SESSION, second.session().id());
    Process process = new ProcessBuilder("bash", "-c", command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    Stream<String> actualOutput =
        output
            .replace(first.session().id(), FIRST_SESSION)
            .replace(second.session().id(), SECOND_SESSION)
            .lines();
    assertThat(normalize(actualOutput)).isEqualTo(normalize(example.output().stream()));
  }
}
