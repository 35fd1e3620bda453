package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the manual links to exactly the tables that the JDBC guards create. */
class GuardPageTest {

  @Test
  void everyCreateTableStatement_isLinked() {
    List<String> documented =
        Stream.of("docs/guards.md", "docs/operating/pruning.md")
            .map(Repository::page)
            .flatMap(page -> page.links().stream().map(link -> page.folder().resolve(link.text())))
            .map(file -> file.normalize().toString())
            .filter(file -> file.endsWith(".sql"))
            .map(Repository::read)
            .toList();
    List<String> actual =
        Repository.files(name -> name.matches("holdfast-guard/src/main/.*\\.sql")).stream()
            .map(Repository::read)
            .map(sql -> sql.replace(";", ""))
            .toList();

    assertThat(documented).hasSize(8);
    assertThat(documented).hasSameElementsAs(actual);
  }
}
