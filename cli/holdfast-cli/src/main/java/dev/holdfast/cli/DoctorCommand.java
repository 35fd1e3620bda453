package dev.holdfast.cli;

import dev.holdfast.cli.admin.DoctorTask;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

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
      "Exit code:",
      "    0  no check failed; there may be warnings and unknown results",
      "    1  no --url, and no embedded Redis is running",
      "   64  invalid command line",
      "   69  a server is unusable, or a lock operation failed",
      "   70  internal error",
      "   78  mutual exclusion is at risk",
      "",
      "Examples:",
      "  holdfast doctor --url redis://cache:6379",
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

  @Mixin private final StoreOptions store = new StoreOptions();

  private final Map<String, String> environment;

  DoctorCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws InterruptedException {
    return store.run(environment, new DoctorTask(Optional.ofNullable(ttl), strict));
  }
}
