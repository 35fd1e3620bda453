package dev.holdfast.cli;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import picocli.AutoComplete;
import picocli.CommandLine;

/** Writes the man page and the shell completions when the packages are built. */
public final class HelpFiles {

  // zsh loads this stub at the first completion. The stub evaluates the generated script, which
  // registers itself for later completions.
  private static final String ZSH_COMPLETION =
      """
      #compdef holdfast
      function compopt { :; } # Only bash has it.
      eval "$(holdfast completion zsh)"
      _bash_complete -o default -F _complete_holdfast
      """;

  private HelpFiles() {}

  /** The arguments are the {@code share} folder of an installation and the version. */
  public static void main(String[] arguments) throws IOException {
    Path share = Path.of(arguments[0]);
    CommandLine line = Holdfast.allCommands(RunArguments.split(List.of()), Map.of());
    Files.writeString(
        prepareFile(share, "bash-completion/completions", "holdfast"),
        AutoComplete.bash("holdfast", line));
    Files.writeString(prepareFile(share, "zsh/site-functions", "_holdfast"), ZSH_COMPLETION);
    try (OutputStream out =
        new GZIPOutputStream(
            Files.newOutputStream(prepareFile(share, "man/man1", "holdfast.1.gz")))) {
      out.write(ManPage.of(line, arguments[1]).getBytes(StandardCharsets.UTF_8));
    }
  }

  private static Path prepareFile(Path share, String folder, String name) throws IOException {
    return Files.createDirectories(share.resolve(folder)).resolve(name);
  }
}
