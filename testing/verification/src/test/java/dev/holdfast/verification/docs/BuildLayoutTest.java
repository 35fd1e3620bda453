package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The rules for modules that CONTRIBUTING.md and the root POM's first comment describe. */
class BuildLayoutTest {

  private static List<String> pomsIn(String folders) {
    List<String> poms = Repository.files(name -> name.matches("(" + folders + ")/.*pom\\.xml"));
    assertThat(poms).isNotEmpty();
    return poms;
  }

  private static List<String> matches(String regex, String file) {
    return Pattern.compile(regex)
        .matcher(Repository.read(file))
        .results()
        .map(it -> it.group(1))
        .toList();
  }

  @Test
  void integrationsAndStores_areAllPublished() {
    List<String> published = matches("<artifactId>(.*)</artifactId>", "holdfast-bom/pom.xml");
    for (String pom : pomsIn("integrations|stores")) {
      assertThat(pom.replaceAll("^\\w+/|/pom.xml$", "")).as("a module in the BOM").isIn(published);
    }
  }

  @Test
  void modules_reachOnlyTheirParentByARelativePath() {
    for (String pom : pomsIn("holdfast-\\w+|integrations|stores|testing")) {
      assertThat(matches("<(\\w+)>[^<]*\\.\\./", pom)).as(pom).isSubsetOf("relativePath");
    }
  }

  @Test
  void rootPom_listsEachOfItsProfiles() {
    assertThat(matches("(?m)^ {6}([a-z][\\w-]+) {2,}\\S", "pom.xml"))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(matches("(?m)^ {6}<id>(.*)</id>", "pom.xml"));
  }
}
