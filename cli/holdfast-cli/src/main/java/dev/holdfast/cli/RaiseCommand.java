package dev.holdfast.cli;

import dev.holdfast.cli.admin.RaiseTask;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.spi.StoreAddress;
import java.math.BigInteger;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code holdfast tokens raise --above TOKEN|URL}. */
@Command(
    name = "raise",
    mixinStandardHelpOptions = true,
    versionProvider = Holdfast.Version.class,
    sortOptions = false,
    customSynopsis = "holdfast tokens raise --above TOKEN|URL [OPTION...]",
    descriptionHeading = "%n",
    description = {"Makes a store issue only fencing tokens above a given one.", ""},
    footer = {
      "",
      "Use it if guards reject new leases because the store was restored, rebuilt or",
      "replaced. 'holdfast doctor --guard' finds the token for a guard table. It is",
      "safe while clients run, and can be repeated. It never lowers a token, and",
      "cannot be undone. Leases that are already held keep their tokens.",
      "",
      "A token far beyond the clock causes a warning.",
      "",
      "JSON fields: store and above.",
      "",
      "Exit code:",
      "    0  new leases get higher tokens",
      "    1  no --url, and no embedded Redis is running",
      "   64  invalid command line",
      "   69  a store is unreachable or refused the request",
      "   70  internal error",
      "",
      "Examples:",
      "  holdfast tokens raise --url etcd://etcd:2379 --above 1849201939281920000",
      "  holdfast tokens raise --url etcd://etcd:2379 --above redis://cache:6379",
    })
final class RaiseCommand implements Callable<Integer> {

  @Spec
  @SuppressWarnings("NullAway.Init") // Set by picocli.
  private CommandSpec spec;

  @Option(
      names = "--above",
      paramLabel = "TOKEN|URL",
      description = "A token, or the complete address of a store whose tokens to exceed.")
  private String above = "";

  @Option(names = "--yes", description = "Has no effect; the command asks no question.")
  @SuppressWarnings("UnusedVariable") // Existing scripts pass it.
  private boolean yes;

  @Mixin private final StoreOptions store = new StoreOptions();

  private final Map<String, String> environment;

  RaiseCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws InterruptedException {
    return store.run(environment, task());
  }

  private RaiseTask task() {
    if (above.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "specify --above TOKEN or --above URL");
    }
    if (above.contains(":")) {
      UsageMessages.parseAddress(spec, "--above", above);
      return RaiseTask.aboveStore(above);
    }
    if (!above.matches("[1-9][0-9]*")
        || new BigInteger(above).compareTo(BigInteger.valueOf(Limits.RAISE_MAX)) > 0) {
      throw new ParameterException(
          spec.commandLine(),
          "--above must be a token from 1 to %d or a store's address, not '%s'"
              .formatted(Limits.RAISE_MAX, Printable.text(StoreAddress.redact(above))));
    }
    return RaiseTask.aboveToken(Long.parseLong(above));
  }
}
