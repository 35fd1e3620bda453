package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that docs/guards.md shows exactly the tables that the JDBC guards (fencing token checks)
 * create.
 */
class GuardPageTest {

  @Test
  void everyCreateTableStatement_isDocumented() {
    List<String> documented =
        Repository.page("docs/guards.md").blocks().stream()
            .map(
                block ->
                    block.lines().stream()
                        .map(CodeBlock.Line::text)
                        .collect(Collectors.joining("\n", "", "\n")))
            .filter(text -> text.startsWith("CREATE TABLE IF NOT EXISTS"))
            .toList();
    List<String> actual =
        Repository.files(name -> name.matches("holdfast-guard/src/main/.*\\.sql")).stream()
            .map(Repository::read)
            .map(sql -> sql.replace(";", ""))
            .toList();

    assertThat(documented).hasSize(4);
    assertThat(documented).hasSameElementsAs(actual);
  }
}
