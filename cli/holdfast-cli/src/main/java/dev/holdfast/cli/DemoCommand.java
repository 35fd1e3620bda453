package dev.holdfast.cli;

import dev.holdfast.cli.demo.DemoName;
import dev.holdfast.cli.demo.DemoRefusedException;
import dev.holdfast.cli.demo.DemoRequest;
import dev.holdfast.cli.demo.Demos;
import dev.holdfast.cli.report.DriverLog;
import java.nio.file.Path;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast demo NAME}. */
@Command(
    name = "demo",
    mixinStandardHelpOptions = true,
    versionProvider = Holdfast.Version.class,
    sortOptions = false,
    customSynopsis = "holdfast demo NAME [OPTION...]",
    descriptionHeading = "%n",
    description = {
      "Shows what can go wrong with a lock.",
      "Uses real processes and servers: first with a naive lock (SET NX PX, DEL),",
      "then with Holdfast.",
      "",
    },
    footer = {
      "",
      "NAME:",
      "  crash     a worker is killed while it holds the lock",
      "  overrun   the work takes three times the TTL",
      "  failover  the primary dies before the lock is replicated",
      "  pause     the holder is paused in mid-write until its lease has expired",
      "  queue     20 waiters in 4 processes: store load and handoff latency",
      "  all       all of them",
      "",
      "Each demo prints its events, draws a timeline, saves it to a file, and takes",
      "less than a minute. $HOLDFAST_URL is ignored, so that a demo cannot run on a",
      "production store by accident.",
      "",
      "Exit code:",
      "    0  with Holdfast, all work finished and no update was lost",
      "   64  invalid command line",
      "   69  the store is unreachable or refused the request",
      "   70  internal error, or the demo did not finish",
      "   80  with Holdfast, an update was lost or is missing, or a lock was not kept",
      "",
      "Examples:",
      "  holdfast demo pause",
      "  holdfast demo pause --no-guard   (a lock alone is not enough: exit code 80)",
      "  holdfast demo pause --url 'postgresql://app@localhost/app?createTables=true'",
      "  holdfast demo all --out pictures",
    })
final class DemoCommand implements Callable<Integer> {

  @Spec
  @SuppressWarnings("NullAway.Init") // Set by picocli, like the fields below.
  private CommandSpec spec;

  @Parameters(paramLabel = "NAME", description = "${COMPLETION-CANDIDATES}")
  @SuppressWarnings("NullAway.Init")
  private DemoName name;

  @Option(
      names = "--url",
      paramLabel = "URL",
      description =
          "Your own store: redis://host:6379 or, except for queue, a SQL database such as"
              + " postgresql://user@host/database. Default: temporary servers. Not for failover,"
              + " which kills servers.")
  private @Nullable String url;

  @Mixin private final PasswordOption password = new PasswordOption();

  @Option(
      names = "--out",
      paramLabel = "FOLDER",
      description = "Where to write the pictures. Default: a new temporary directory.")
  private @Nullable Path out;

  @Option(
      names = "--no-guard",
      description = "Omit the fencing check, to show what a lock alone cannot prevent.")
  private boolean noGuard;

  @Override
  public Integer call() throws InterruptedException {
    Demos demos =
        ServiceLoader.load(Demos.class)
            .findFirst()
            .orElseThrow(() ->
                new ParameterException(
                    spec.commandLine(),
                    "the demos are not part of this installation; they come with ./holdfast in"
                        + " a clone of the repository"));
    DriverLog.install();
    try {
      return demos.run(
          new DemoRequest(
              name,
              password.insertInto(Optional.ofNullable(url)),
              Optional.ofNullable(out),
              !noGuard));
    } catch (DemoRefusedException e) {
      throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
    }
  }
}
