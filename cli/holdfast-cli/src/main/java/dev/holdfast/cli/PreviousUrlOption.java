package dev.holdfast.cli;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code --previous-url}, for the commands that use locks. */
final class PreviousUrlOption {

  static final String NAME = "--previous-url";
  private static final String VARIABLE = "HOLDFAST_PREVIOUS_URL";

  @Spec(Spec.Target.MIXEE)
  @SuppressWarnings("NullAway.Init") // Set by picocli.
  private CommandSpec spec;

  @Option(
      names = NAME,
      paramLabel = "URL",
      description =
          "During a move, the complete address of the previous store, which is used too. Default: $"
              + VARIABLE
              + ".")
  private @Nullable String option;

  /** The address from the option or the environment; empty if there is no move. */
  Optional<String> address(Optional<String> newStore, Map<String, String> environment) {
    String address = option != null ? option : environment.getOrDefault(VARIABLE, "");
    if (address.isBlank()) {
      return Optional.empty();
    }
    String source = source();
    if (newStore.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(), source + " needs the new store: name it with --url");
    }
    UsageMessages.parseAddress(spec, source, address);
    return Optional.of(address);
  }

  /** Names the setting that {@link #address} used. */
  String source() {
    return option != null ? NAME : VARIABLE;
  }
}
