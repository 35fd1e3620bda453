package dev.holdfast.cli;

import dev.holdfast.CredentialsSupplier;
import dev.holdfast.spi.StoreAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code --password-file}, for every command that connects to a store. */
final class PasswordOption {

  @Spec(Spec.Target.MIXEE)
  @SuppressWarnings("NullAway.Init") // Set by picocli.
  private CommandSpec spec;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description =
          "A file with the store's password: one line, in UTF-8. It overrides a password in --url,"
              + " and is reread for each connection unless it is a pipe. Default, except for demo:"
              + " $HOLDFAST_PASSWORD_FILE if the URL has no password.")
  private @Nullable Path file;

  /**
   * Returns the credentials from the password file, if one applies. {@code --password-file}
   * overrides a password in the URL, which overrides {@code HOLDFAST_PASSWORD_FILE}.
   */
  Optional<CredentialsSupplier> credentials(Optional<String> url, Map<String, String> environment) {
    requireUrl(url);
    try {
      Path path = path(url, environment).orElse(null);
      return path == null ? Optional.empty() : Optional.of(new PasswordFile(path).supplier());
    } catch (IOException | IllegalArgumentException e) {
      throw usageError(e);
    }
  }

  /** The file that {@link #credentials} reads. */
  Optional<Path> path(Optional<String> url, Map<String, String> environment) {
    String variable = environment.getOrDefault("HOLDFAST_PASSWORD_FILE", "");
    return file == null && !variable.isBlank() && url.isPresent() && !hasPassword(url.get())
        ? Optional.of(Path.of(variable))
        : Optional.ofNullable(file);
  }

  /** Names the setting that {@link #credentials} used. Omits its value, which may be a password. */
  String source() {
    return file != null ? "--password-file" : "HOLDFAST_PASSWORD_FILE";
  }

  /**
   * Returns the URL with the file's password inserted. The demos need this because their clients
   * accept only a URL.
   */
  Optional<String> insertInto(Optional<String> url) {
    requireUrl(url);
    if (file == null) {
      return url;
    }
    try {
      String password = new PasswordFile(file).read();
      return url.map(this::parse)
          .map(address -> address.withLogin(address.user(), password).withSecrets());
    } catch (IOException e) {
      throw usageError(e);
    }
  }

  private StoreAddress parse(String url) {
    try {
      return StoreAddress.parse(url);
    } catch (IllegalArgumentException malformed) {
      throw new UsageMessages.Redacted(spec.commandLine(), String.valueOf(malformed.getMessage()));
    }
  }

  /** Also checks the query options, where a JDBC URL has its password. */
  private boolean hasPassword(String url) {
    StoreAddress address = parse(url);
    return !address.password().orElse("").isEmpty()
        || !address.options().getOrDefault("password", "").isEmpty();
  }

  private void requireUrl(Optional<String> url) {
    if (file != null && url.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(), "--password-file needs a store: name it with --url");
    }
  }

  private ParameterException usageError(Exception problem) {
    return new ParameterException(
        spec.commandLine(), String.valueOf(problem.getMessage()), problem);
  }
}
