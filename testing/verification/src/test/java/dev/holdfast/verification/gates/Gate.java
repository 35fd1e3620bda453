package dev.holdfast.verification.gates;

import java.util.List;
import java.util.Locale;

/**
 * A check that the Maven build enforces, with its error message and sample code that only this
 * check rejects.
 */
enum Gate {
  NO_WARNING(
      "found raw type",
      """
        static int size(java.util.List list) {
          return list.size();
        }
      """),

  NO_ERROR_PRONE_FINDING(
      "[DeadException]",
      """
        static void refuse() {
          new IllegalStateException("created but not thrown");
        }
      """),

  NO_NULL_AWAY_FINDING(
      "[NullAway]",
      """
        static String name() {
          return null;
        }
      """),

  DOCUMENTED_API(
      "no comment",
      """
        public void undocumented() {}
      """),

  NO_FORBIDDEN_CALL(
      "Name the executor",
      """
        static java.util.concurrent.Future<?> start(Runnable task) {
          return java.util.concurrent.CompletableFuture.runAsync(task);
        }
      """),

  NO_WAIT_THAT_RUNS_TASKS(
      "Wait with Blocking",
      """
        static String result(java.util.concurrent.CompletableFuture<String> future) {
          return future.join();
        }
      """),

  INJECTED_TIME(
      "Take the time from the TimeSource",
      """
        static long now() {
          return System.nanoTime();
        }
      """),

  INJECTED_WAIT(
      "Wait with the Scheduler",
      """
        static void pause() throws InterruptedException {
          Thread.sleep(1);
        }
      """),

  FORMAT(
      "format violations",
      """
        static int one( ) { return 1; }
      """),

  ONE_VERSION_OF_EACH_LIBRARY(
      "Dependency convergence error for io.projectreactor",
      List.of("io.lettuce:lettuce-core:${lettuce.version}", "org.redisson:redisson")),

  NO_DOWNGRADE(
      "Require upper bound dependencies error for org.slf4j:slf4j-api",
      List.of("org.slf4j:slf4j-nop", "org.slf4j:slf4j-api:1.7.36")),

  /** The root POM excludes ZooKeeper's own Netty, so no conflict shows this downgrade. */
  NO_HIDDEN_DOWNGRADE(
      "older than its minimum",
      List.of("org.apache.zookeeper:zookeeper", "io.netty:netty-handler:4.1.118.Final"));

  static final String VALID_CODE =
      """
      static int one() {
        return 1;
      }
      """;

  private final String message;
  private final String violatingCode;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<String> dependencies;

  Gate(String message, String violatingCode) {
    this.message = message;
    this.violatingCode = violatingCode;
    this.dependencies = List.of();
  }

  Gate(String message, List<String> dependencies) {
    this.message = message;
    this.violatingCode = VALID_CODE;
    this.dependencies = dependencies;
  }

  /** The dependencies that the check rejects, each as {@code group:artifact[:version]}. */
  List<String> dependencies() {
    return dependencies;
  }

  /** The message that the build prints when the check fails. */
  String message() {
    return message;
  }

  /** The class members that the check rejects. */
  String violatingCode() {
    return violatingCode;
  }

  /** The name of the generated module that violates this check. */
  String module() {
    return "bad-" + name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
