package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BatchLocksScriptTest extends ScriptTestBase {

  @BeforeEach
  void setUp() {
    fixture.session("s");
  }

  /**
   * Returns the keys of an operation. An operation is written as a resource name followed by the
   * script arguments that come after session and epoch: {@code "n r"} releases request {@code r} of
   * lock {@code n}, and {@code "n r t"} acquires it for thread {@code t}. The resource {@code m} is
   * a semaphore.
   */
  private static String[] keys(String operation) {
    String name = operation.split(" ", 2)[0];
    ResourceKind kind = name.equals("m") ? ResourceKind.SEMAPHORE : ResourceKind.LOCK;
    return ScriptFixture.KEYS.lock(new ResourceId(kind, name)).forRequests();
  }

  private static String[] arguments(String sessionAndEpoch, String operation) {
    return (sessionAndEpoch + operation.substring(operation.indexOf(' '))).split(" ", -1);
  }

  private List<String> batch(String sessionAndEpoch, List<String> operations) {
    LockCallBatch batch = new LockCallBatch(Script.BATCH_LOCKS);
    operations.forEach(
        operation -> batch.add(keys(operation), arguments(sessionAndEpoch, operation)));
    return batch
        .call(
            new ScriptRunner() {
              @Override
              public CompletionStage<String> run(
                  Script script, String[] keys, String... arguments) {
                throw new AssertionError("A batch returns a list");
              }

              @Override
              public CompletionStage<List<String>> runForList(
                  Script script, String[] keys, String... arguments) {
                return CompletableFuture.completedFuture(
                    ((List<?>) fixture.run(script, keys, arguments))
                        .stream().map(String::valueOf).toList());
              }
            })
        .toCompletableFuture()
        .join();
  }

  private String runUnbatched(String operation) {
    String[] arguments = arguments("s 3", operation);
    return run(
        arguments.length == 3 ? Script.RELEASE_LOCK : Script.REQUEST_LOCK,
        keys(operation),
        arguments);
  }

  /**
   * Runs the calls on an empty server, and returns their replies, the stored data and which
   * resources are listed for cleanup, with times masked. Sequence numbers are deterministic because
   * the sequence counter is set ahead of the server clock.
   */
  private String runAndDescribeState(Supplier<List<String>> run) {
    fixture.redis().command("FLUSHALL");
    fixture.session("s").sequenceCounter(8_000_000_000_000_000L);
    fixture.redis().command("SET", keys("m")[1], "3");
    return (run.get()
            + " "
            + fixture.snapshot()
            + List.of("a", "b", "m").stream()
                .map(name -> fixture.isInSweepIndex(keys(name)[1]))
                .toList())
        .replaceAll("\\b[1-9]\\d{12}\\b", "TIME")
        .replaceAll("(queued \\d+) \\d+", "$1");
  }

  @Test
  void randomOperations_haveTheSameEffectAsSingleCalls() {
    Random random = new Random(1);
    for (int round = 0; round < 8; round++) {
      List<String> operations = new ArrayList<>();
      for (int i = 0; i < LockCallBatch.MAX_OPERATIONS; i++) {
        String name = List.of("a", "b", "m").get(random.nextInt(3));
        int id = random.nextInt(4);
        String units = name.equals("m") ? Integer.toString(id + 1) : id < 2 ? "all" : "1";
        String options = List.of("", " fair", " once", " fair 60000").get(random.nextInt(4));
        operations.add(name + " r" + id + (random.nextBoolean() ? "" : " t " + units + options));
      }
      assertThat(runAndDescribeState(() -> batch("s 3", operations)))
          .as("%s", operations)
          .isEqualTo(
              runAndDescribeState(() -> operations.stream().map(this::runUnbatched).toList()));
    }
  }

  @Test
  void uncontendedCycles_useThreeCommandsEach() {
    fixture.redis().resetStats();
    assertThat(batch("s 3", IntStream.range(0, 64).mapToObj(i -> "n" + i + " r t").toList()))
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(batch("s 3", IntStream.range(0, 64).mapToObj(i -> "n" + i + " r").toList()))
        .containsOnly("released free");
    Map<String, Long> calls = new HashMap<>(fixture.redis().commandStats());
    calls.keySet().removeIf(name -> name.matches("config.*|info|eval"));
    assertThat(calls)
        .isEqualTo(
            Map.of(
                "set", 64L, "get", 64L, "del", 64L, "time", 2L, "hmget", 2L, "hset", 4L, "hdel",
                1L));
  }

  @Test
  void staleOrExpiredCaller_changesNothing() {
    Map<String, String> before = fixture.expiredSession("x").holder("r", "s").snapshot();
    assertThat(batch("s 2", List.of("n r", "a q t"))).isEmpty();
    assertThat(batch("x 3", List.of("n r", "a q t"))).isEmpty();
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_releaseHandsOff_butAcquireInTheSameBatchIsNotGranted() {
    fixture.holder("r", "s").fairWaiter("w", "s").outOfMemory();
    assertThat(batch("s 3", List.of("n r", "a q t"))).containsExactly("released held", "");
    assertThat(fixture.currentHolder()).isEqualTo("w s");
    assertThat(fixture.snapshot()).doesNotContainKey(keys("a")[1]);
  }

  @Test
  void error_affectsOnlyItsOperation() {
    fixture.redis().command("LPUSH", fixture.recordKey(), "x");
    assertThat(batch("s 3", List.of("a r t", "n q t", "b p t")))
        .map(reply -> reply.split(" ", 2)[0])
        .containsExactly("granted", "", "granted");
    assertThat(fixture.isInSweepIndex(keys("a")[1])).isTrue();
  }

  @Test
  void workLimit_postponesAcquires_butNotReleases() {
    fixture.holder("r", "s");
    for (int i = 0; i < 50; i++) {
      fixture.waiter("not-listening-" + i, "s");
    }
    List<String> replies =
        batch("s 3", IntStream.range(0, 30).mapToObj(i -> i < 25 ? "n r" : "a q t").toList());
    assertThat(replies.subList(0, 25)).doesNotContain("");
    assertThat(replies.subList(25, 30)).containsOnly("");
  }
}
