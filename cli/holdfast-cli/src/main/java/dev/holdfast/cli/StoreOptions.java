package dev.holdfast.cli;

import dev.holdfast.cli.admin.AdminCommand;
import dev.holdfast.cli.report.DriverLog;
import dev.holdfast.cli.report.Notices;
import dev.holdfast.cli.report.TextNotices;
import dev.holdfast.cli.report.Verbosity;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options shared by the administrative commands. */
class StoreOptions {

  /** Adds {@code --previous-url}. */
  static final class WithPrevious extends StoreOptions {

    @Mixin private final PreviousUrlOption previous = new PreviousUrlOption();

    @Override
    Optional<PreviousUrlOption> previous() {
      return Optional.of(previous);
    }
  }

  @Option(
      names = "--url",
      paramLabel = "URL",
      description =
          "The store, such as redis://host:6379, postgresql://user@host/database (also"
              + " mariadb:// and mysql://), etcd://host:2379 or"
              + " zookeeper://h1:2181,h2:2181/chroot. Default: $HOLDFAST_URL, else your"
              + " embedded Redis, if it is running.")
  private @Nullable String url;

  @Mixin private final PasswordOption password = new PasswordOption();

  @Option(names = "--json", description = "Print one JSON object per line; tokens are strings.")
  private boolean json;

  int run(Map<String, String> environment, AdminCommand.Task task) throws InterruptedException {
    DriverLog.install();
    Optional<String> store =
        address(url, environment, new TextNotices(System.err, Verbosity.NORMAL));
    Optional<String> previousStore =
        previous().flatMap(option -> option.address(store, environment));
    var credentials = password.credentials(store, environment);
    String sources =
        SettingSources.describe(
            store,
            url,
            credentials.map(used -> password.source()),
            previousStore.flatMap(used -> previous()).map(PreviousUrlOption::source));
    ConnectionArguments again = new ConnectionArguments();
    String source = url != null ? "--url" : "HOLDFAST_URL";
    store.ifPresent(address -> again.addAddress("--url", source, address, credentials.isPresent()));
    password.path(store, environment).ifPresent(again::addPasswordFile);
    previousStore.ifPresent(
        address ->
            again.addAddress(
                PreviousUrlOption.NAME, previous().orElseThrow().source(), address, false));
    return new AdminCommand(json, System.out, System.err, again.toSuggestions(), password::explain)
        .run(store, previousStore, credentials, sources, task);
  }

  Optional<PreviousUrlOption> previous() {
    return Optional.empty();
  }

  /** The address from the option or the environment; empty for the embedded Redis. */
  static Optional<String> address(
      @Nullable String option, Map<String, String> environment, Notices notices) {
    String address = option != null ? option : environment.get("HOLDFAST_URL");
    if (address != null && address.isEmpty()) {
      notices.exclusionWarning(
          (option != null ? "--url" : "HOLDFAST_URL")
              + " is empty, so the embedded Redis is used: locks cover this machine only");
      return Optional.empty();
    }
    return Optional.ofNullable(address);
  }

  boolean json() {
    return json;
  }
}
