package dev.holdfast.demo;

import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.cli.demo.DemoName;
import dev.holdfast.cli.demo.DemoRefusedException;
import dev.holdfast.cli.demo.DemoRequest;
import dev.holdfast.cli.demo.Demos;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.NoticeLoggerFinder;
import dev.holdfast.cli.report.TextNotices;
import dev.holdfast.cli.report.Verbosity;
import dev.holdfast.demo.environment.DemoRedis;
import dev.holdfast.demo.environment.ExternalStore;
import dev.holdfast.demo.event.DemoFailedException;
import dev.holdfast.demo.redis.RedisAddress;
import dev.holdfast.demo.redis.RedisConnections;
import dev.holdfast.demo.scenario.Demo;
import dev.holdfast.demo.scenario.DemoResult;
import dev.holdfast.embedded.EmbeddedRedisException;
import dev.holdfast.embedded.ServerProgram;
import io.lettuce.core.RedisException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Runs the requested demos in sequence. */
public final class DemoRunner implements Demos {

  private static final int SIGINT = 2;

  private final PrintStream out;
  private final PrintStream err;

  /** Called by the service loader. Prints to the standard streams. */
  public DemoRunner() {
    this(System.out, System.err);
  }

  DemoRunner(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  @Override
  public int run(DemoRequest request) throws InterruptedException {
    List<Demo> demos = demos(request.name());
    checkStore(request, demos);
    // The demos provoke the library's warnings on purpose, and report those events themselves.
    NoticeLoggerFinder.sendTo(
        new TextNotices(
            new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8),
            Verbosity.QUIET),
        Verbosity.QUIET);
    try {
      return runAll(demos, request);
    } catch (DemoFailedException e) {
      if (e.interrupted()) {
        return ExitCode.ofSignal(SIGINT);
      }
      return fail(ExitCode.INTERNAL, "the demo did not finish: " + e.getMessage());
    } catch (StoreUnavailableException | StoreRefusedException | EmbeddedRedisException e) {
      return fail(ExitCode.UNAVAILABLE, String.valueOf(e.getMessage()));
    } catch (RedisException e) {
      return fail(ExitCode.INTERNAL, "the demo did not finish: " + e);
    } catch (InterruptedException | RuntimeException e) {
      if (isShuttingDown()) {
        return ExitCode.ofSignal(SIGINT);
      }
      throw e;
    } catch (Exception e) {
      return fail(ExitCode.INTERNAL, "the demo did not finish: " + e);
    }
  }

  private int fail(ExitCode code, String message) {
    if (!isShuttingDown()) {
      err.println("holdfast: " + message);
    }
    return code.code();
  }

  /**
   * Whether the JVM is shutting down. After Ctrl-C all child processes are killed at once, and the
   * resulting errors should not be reported.
   */
  private static boolean isShuttingDown() {
    try {
      Runtime.getRuntime().removeShutdownHook(new Thread());
      return false;
    } catch (IllegalStateException e) {
      return true;
    }
  }

  private static List<Demo> demos(DemoName name) {
    return Arrays.stream(DemoName.values())
        .filter(each -> each != DemoName.all && (name == DemoName.all || name == each))
        .map(each -> Demo.of(each.name()))
        .toList();
  }

  private static void checkStore(DemoRequest request, List<Demo> demos) {
    if (request.store().isEmpty()) {
      return;
    }
    ExternalStore store;
    try {
      store = ExternalStore.of(request.store().get());
    } catch (IllegalArgumentException e) {
      throw new DemoRefusedException(
          "--url must be redis://HOST:PORT here, for a single Redis without TLS, or a valid address"
              + " of PostgreSQL, MariaDB or MySQL");
    }
    if (demos.stream().noneMatch(demo -> demo.accepts(store))) {
      throw new DemoRefusedException(
          "%s %s, so it starts its own: omit --url"
              .formatted(request.name(), reasonForOwnServers(demos.get(0))));
    }
  }

  private static String reasonForOwnServers(Demo demo) {
    return demo.accepts(ExternalStore.REDIS)
        ? "counts the commands of a Redis server"
        : "kills servers";
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private int runAll(List<Demo> demos, DemoRequest request) throws Exception {
    Optional<String> problem = connectionProblem(request.store());
    if (problem.isPresent()) {
      return fail(ExitCode.UNAVAILABLE, problem.get());
    }
    Optional<Path> folder = prepareFolder(request.folder());
    List<String> failedDemos = new ArrayList<>();
    List<String> summary = new ArrayList<>();
    for (Demo demo : demos) {
      Optional<String> store = request.store().filter(url -> demo.accepts(ExternalStore.of(url)));
      out.printf("%s%s%n", demo == demos.get(0) ? "" : "\n", heading(demo, store));
      if (!store.equals(request.store())) {
        out.printf("(on temporary servers, because it %s)%n", reasonForOwnServers(demo));
      }
      DemoResult result = demo.run(store, request.guarded(), out);
      out.println();
      result.lines().forEach(out::println);
      // Created only now, so that an aborted demo leaves no empty folder.
      if (folder.isEmpty()) {
        folder = Optional.of(Files.createTempDirectory("holdfast-pictures-"));
      }
      Path file = folder.get().resolve(demo.name() + ".svg");
      Files.writeString(file, result.svg());
      out.printf("%nThe picture: %s%n", file);
      String verdict = formatVerdict(result.passed(), demo.name(), request.guarded());
      out.println(verdict);
      summary.add("  " + verdict);
      result.summary().forEach(line -> summary.add("    " + line));
      if (!result.passed()) {
        failedDemos.add(demo.name());
      }
    }
    if (demos.size() > 1) {
      out.printf("%nSummary%n");
      summary.forEach(out::println);
      out.printf(
          "%n%s of %s demos passed. The pictures: %s%n",
          demos.size() - failedDemos.size(), demos.size(), folder.orElseThrow());
    }
    return (failedDemos.isEmpty() ? ExitCode.OK : ExitCode.DEMO_FAILED).code();
  }

  private static String heading(Demo demo, Optional<String> store)
      throws IOException, InterruptedException {
    String heading = demo.name() + ": " + demo.title();
    // With a SQL store, the naive lock still needs a temporary Redis.
    boolean startsRedis = store.isEmpty() || ExternalStore.of(store.get()) != ExternalStore.REDIS;
    return startsRedis && DemoRedis.program().bundled()
        ? heading + " (on " + ServerProgram.BUNDLED_NOTICE + ")"
        : heading;
  }

  private static String formatVerdict(boolean passed, String name, boolean guarded) {
    if (passed) {
      return name + ": passed with Holdfast.";
    }
    return name
        + ": FAILED with Holdfast"
        + (guarded ? "." : ": without the guard nothing stops a late write.");
  }

  private static Optional<String> connectionProblem(Optional<String> store) {
    if (store.isEmpty()) {
      return Optional.empty();
    }
    try {
      if (ExternalStore.of(store.get()) == ExternalStore.REDIS) {
        RedisConnections.open(store.get()).close();
      }
    } catch (RedisException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      return Optional.of(
          "The store at %s can't be used: %s"
              .formatted(RedisAddress.parse(store.get()), cause.getMessage()));
    }
    // Holdfast has further requirements, such as a minimum server version.
    try {
      LockClient.connect(store.get()).close();
    } catch (IllegalArgumentException invalidOption) {
      throw new DemoRefusedException(String.valueOf(invalidOption.getMessage()));
    }
    return Optional.empty();
  }

  private static Optional<Path> prepareFolder(Optional<Path> requested) {
    if (requested.isEmpty()) {
      return requested;
    }
    try {
      Path folder = Files.createDirectories(requested.get());
      // Permissions alone do not prove that the folder is writable, so create a file.
      Files.delete(Files.createTempFile(folder, "holdfast-", ".svg"));
      return Optional.of(folder);
    } catch (IOException e) {
      throw new DemoRefusedException("--out can't be used: " + e);
    }
  }
}
