package dev.holdfast.cli;

import dev.holdfast.cli.admin.DoctorTask;
import dev.holdfast.cli.admin.GuardCheck;
import dev.holdfast.cli.report.DriverLog;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code holdfast doctor}. */
@Command(
    name = "doctor",
    mixinStandardHelpOptions = true,
    versionProvider = Holdfast.Version.class,
    sortOptions = false,
    customSynopsis = "holdfast doctor [OPTION...]",
    descriptionHeading = "%n",
    description = {"Checks whether a store is safe for locks.", ""},
    footer = {
      "",
      "Use the address and user of your application. The checks include a handoff of",
      "a scratch lock, which is removed afterwards.",
      "",
      "JSON fields: store, the worst status, and findings, each with check, server,",
      "status, detail, consequence and remedy.",
      "",
      "Exit code:",
      "    0  no check failed; there may be warnings and unknown results",
      "    1  no --url, and no embedded Redis is running",
      "   64  invalid command line",
      "   69  a server is unusable, a lock operation failed, or tokens are behind",
      "   70  internal error",
      "   78  mutual exclusion is at risk",
      "",
      "Examples:",
      "  holdfast doctor --url redis://cache:6379",
      "  holdfast doctor --url etcd://etcd:2379 --guard postgresql://app@db/shop",
      "  holdfast doctor --json | jq '.findings[] | select(.status != \"ok\")'",
    })
final class DoctorCommand implements Callable<Integer> {

  @Option(names = "--strict", description = "Exit with 78 for warnings and unknown results too.")
  private boolean strict;

  @Option(
      names = "--ttl",
      paramLabel = "D",
      description = "The session TTL of your clients. Default: the URL's ttl, else 30s.")
  private @Nullable Duration ttl;

  @Option(
      names = "--guard",
      paramLabel = "URL",
      description =
          "A database, as a JDBC URL with its login. Checks that the store's tokens are not behind"
              + " its guard table, and names transactions that block its rows."
              + " Default: $HOLDFAST_GUARD_URL.")
  private @Nullable String guard;

  @Option(
      names = "--guard-table",
      paramLabel = "NAME",
      description = "The guard table. Default: holdfast_guard.")
  private @Nullable String guardTable;

  @Mixin private final StoreOptions.WithPrevious store = new StoreOptions.WithPrevious();

  @Spec
  @SuppressWarnings("NullAway.Init") // Set by picocli.
  private CommandSpec spec;

  private final Map<String, String> environment;

  DoctorCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws InterruptedException {
    // The guard's JDBC driver starts java.util.logging.
    DriverLog.install();
    return store.run(environment, new DoctorTask(Optional.ofNullable(ttl), strict, guardCheck()));
  }

  private Optional<GuardCheck> guardCheck() {
    String url = guard != null ? guard : environment.getOrDefault("HOLDFAST_GUARD_URL", "");
    if (url.isBlank() && guard == null && guardTable == null) {
      return Optional.empty();
    }
    if (url.isBlank()) {
      throw new ParameterException(
          spec.commandLine(), "name the guard's database with --guard URL");
    }
    try {
      return Optional.of(
          new GuardCheck(
              UsageMessages.parseAddress(spec, "--guard", url),
              Objects.requireNonNullElse(guardTable, "holdfast_guard")));
    } catch (IllegalArgumentException invalid) {
      throw new ParameterException(spec.commandLine(), invalid.getMessage(), invalid);
    }
  }
}
