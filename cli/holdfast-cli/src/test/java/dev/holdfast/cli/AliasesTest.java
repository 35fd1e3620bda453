package dev.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AliasesTest {

  @ParameterizedTest
  @CsvSource({
    "help, --help",
    "help help, --help",
    "help -h, --help",
    "help list, ls --help",
    "help tokens raise, tokens raise --help",
    "help run a -- b, run --help",
    "help --url memory: show, show --help",
    "list list --json, ls list --json",
    "run help -- list, run help -- list"
  })
  void onlyTheSubcommand_isRewritten(String given, String resolved) {
    assertThat(String.join(" ", Aliases.resolve(List.of(given.split(" "))))).isEqualTo(resolved);
  }
}
