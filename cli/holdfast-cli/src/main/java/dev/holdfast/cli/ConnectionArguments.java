package dev.holdfast.cli;

import dev.holdfast.cli.admin.Suggestions;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.spi.StoreAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Collects the options with which a suggested command reaches the same store, without secrets. */
final class ConnectionArguments {
  private static final Pattern SECRET_OPTION =
      Pattern.compile("(?i)pass|pwd|secret|token|auth$|accesskey");

  private final StringBuilder arguments = new StringBuilder();
  private final List<String> missing = new ArrayList<>();

  /**
   * Adds an address. If it has a secret and came from a variable, it is left to that variable,
   * which the option would override.
   *
   * @param source the option or the variable that supplied it
   * @param hasPasswordFile whether a file overrides its password
   */
  void addAddress(String option, String source, String url, boolean hasPasswordFile) {
    StoreAddress address;
    try {
      address = StoreAddress.parse(url);
    } catch (IllegalArgumentException malformed) {
      // Connecting reports it.
      return;
    }
    Map<String, String> options = new LinkedHashMap<>(address.options());
    List<String> secrets = new ArrayList<>();
    options.keySet().stream().filter(SECRET_OPTION.asPredicate()).forEach(secrets::add);
    secrets.forEach(options::remove);
    address.password().ifPresent(_ -> secrets.add("password"));
    // Another address, such as listenUrl, may have its own password. No suggested command needs
    // one.
    boolean nested = options.keySet().removeIf(name -> name.matches("(?i).*ur[il]"));
    // In a JDBC URL, the rest of a password with an '&' is read as an option without a value.
    boolean maySpill =
        options.entrySet().stream()
            .anyMatch(it -> it.getValue().isEmpty() && !it.getKey().equals("sslMode"));
    if (secrets.isEmpty() && !nested) {
      add(option, url);
    } else if (!secrets.isEmpty() && (maySpill || !source.equals(option))) {
      missing.add("the same " + source);
    } else {
      add(
          option,
          new StoreAddress(
                  address.scheme(),
                  address.user(),
                  Optional.empty(),
                  address.hosts(),
                  address.path(),
                  options)
              .withSecrets());
      secrets.stream()
          .distinct()
          .filter(name -> !(hasPasswordFile && name.equals("password")))
          .forEach(name -> missing.add("the " + name + " added to " + option));
    }
  }

  /** Adds a password file, unless it is a pipe or a descriptor of this process. */
  void addPasswordFile(Path file) {
    Path absolute = file.toAbsolutePath();
    if (Files.isRegularFile(file)
        && !absolute.toString().matches("/dev/stdin|/(dev|proc/.*)/fd/.*")) {
      add("--password-file", absolute.toString());
    } else {
      missing.add("your --password-file");
    }
  }

  private void add(String option, String value) {
    arguments.append(' ').append(option).append(' ').append(Printable.shellQuoted(value));
  }

  Suggestions toSuggestions() {
    return new Suggestions(
        arguments.toString(),
        missing.isEmpty() ? "" : " (with " + String.join(" and ", missing) + ")");
  }
}
