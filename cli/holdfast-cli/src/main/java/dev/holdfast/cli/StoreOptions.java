package dev.holdfast.cli;

import dev.holdfast.cli.admin.AdminCommand;
import dev.holdfast.cli.report.DriverLog;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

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

  @Spec(Spec.Target.MIXEE)
  @SuppressWarnings("NullAway.Init") // Set by picocli.
  private CommandSpec spec;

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
    Optional<String> store = address(url, environment, spec);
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
    previousStore.ifPresent(address ->
        again.addAddress(
            PreviousUrlOption.NAME, previous().orElseThrow().source(), address, false));
    return new AdminCommand(json, System.out, System.err, again.toSuggestions())
        .run(store, previousStore, credentials, sources, task);
  }

  Optional<PreviousUrlOption> previous() {
    return Optional.empty();
  }

  /**
   * The address from the option or the environment; empty for the embedded Redis. A blank one is
   * refused: it is usually a variable that a template left empty, and each machine would then lock
   * on its own.
   */
  static Optional<String> address(
      @Nullable String option, Map<String, String> environment, CommandSpec command) {
    String address = option != null ? option : environment.get("HOLDFAST_URL");
    if (address != null && address.isBlank()) {
      throw new ParameterException(
          command.commandLine(),
          (option != null ? "--url is empty; omit it" : "HOLDFAST_URL is empty; unset it")
              + " to lock on this machine only, or give it the address of the store");
    }
    return Optional.ofNullable(address);
  }

  boolean json() {
    return json;
  }
}
