package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClientBuilder;
import dev.holdfast.LossReason;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the code that pages mention exists, and that all options, errors and guarantees are
 * documented.
 */
class CodeReferencesTest {

  private static final String ERRORS_PAGE = "docs/reference/errors.md";

  @Test
  void everyClassAndMethodThatAPageNames_exists() {
    CodeReferences references = new CodeReferences();

    assertThat(Repository.pages().stream().flatMap(page -> references.problems(page).stream()))
        .isEmpty();
  }

  @Test
  void everyTestThatIsCitedForALimit_exists() {
    String file = Repository.files(name -> name.endsWith("/DocumentedLimitsTest.java")).get(0);
    String withCodeSpans = Repository.read(file).replaceAll("\\{@code[\\s*]+([^}]+)}", "`$1`");
    MarkdownPage javadoc = MarkdownPage.parse(file, withCodeSpans.lines().toList());

    assertThat(javadoc.codeSpans()).hasSizeGreaterThan(40);
    assertThat(new CodeReferences().problems(javadoc)).isEmpty();
  }

  @Test
  void everyMavenCoordinate_matchesTheBuild() {
    assertThat(
            Repository.pages().stream()
                .flatMap(page -> CodeReferences.invalidCoordinates(page).stream()))
        .isEmpty();
  }

  @Test
  void everyException_isInTheErrorReference() {
    List<String> exceptions =
        Repository.files(name ->
                name.matches("holdfast-(core|guard)/.*/dev/holdfast/(guard/)?\\w+Exception.java"))
            .stream()
            .map(name -> name.replaceAll(".*/(\\w+).java", "$1"))
            .toList();
    List<String> headings =
        Repository.page(ERRORS_PAGE).headings().stream().map(CodeBlock.Line::text).toList();

    assertThat(exceptions).isNotEmpty();
    assertThat(headings).containsAll(exceptions);
    assertThat(headings.stream().filter(text -> text.endsWith("Exception")))
        .containsExactlyInAnyOrderElementsOf(exceptions);
  }

  @Test
  void everyLossReason_isDocumented() {
    assertThat(codeSpans(ERRORS_PAGE))
        .containsAll(Arrays.stream(LossReason.values()).map(Enum::name).toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {ERRORS_PAGE, "docs/operating/troubleshooting.md"})
  void everyQuotedErrorMessage_isInTheSources(String page) {
    String sources =
        Repository.files(name ->
                name.matches(
                    "(\\w+/)?holdfast-(core|redis|jdbc|etcd|zookeeper|guard|spring)/src/main/.*\\.java"))
            .stream()
            .map(Repository::read)
            .map(text -> text.replaceAll("\"\\s*\\+\\s*\"", "").replace("''", "'"))
            .collect(Collectors.joining("\n"));

    List<String> quoted = QuotedMessages.fragmentsOf(Repository.page(page));
    assertThat(quoted).isNotEmpty();
    assertThat(quoted.stream().filter(fragment -> !sources.contains(fragment))).isEmpty();
  }

  @Test
  void everyBuilderOption_isInTheReference() {
    Set<String> options =
        Arrays.stream(LockClientBuilder.class.getDeclaredMethods())
            .filter(method -> Modifier.isPublic(method.getModifiers()))
            .map(Method::getName)
            .collect(Collectors.toCollection(TreeSet::new));

    assertThat(codeSpans("docs/reference/configuration.md")).containsAll(options);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "stores/holdfast-redis/src/main/java/dev/holdfast/redis/options/RedisOptions.java",
        "stores/holdfast-etcd/src/main/java/dev/holdfast/etcd/connection/EtcdOptions.java",
        "stores/holdfast-jdbc/src/main/java/dev/holdfast/jdbc/connection/JdbcOptions.java",
        "stores/holdfast-zookeeper/src/main/java/dev/holdfast/zookeeper/connection/ZooKeeperOptions.java"
      })
  void everyAddressOption_isInTheReference(String options) {
    String source = Repository.read(options);
    // Each options class declares its supported options in a List.of(...) whose first element is
    // "ttl".
    Matcher optionList = Pattern.compile("List\\.of\\(\\s*(\"ttl\"[^)]*)\\)").matcher(source);

    assertThat(optionList.find()).isTrue();
    assertThat(codeSpans("docs/reference/configuration.md"))
        .containsAll(List.of(optionList.group(1).replaceAll("[\\s\"]", "").split(",", -1)));
  }

  @Test
  void everySpringBootProperty_isDocumented() throws ClassNotFoundException {
    // Loaded by name, because its Spring Boot annotations are not on the class path.
    Class<?> properties = Class.forName("dev.holdfast.spring.boot.HoldfastProperties");

    assertThat(
            codeSpans("docs/reference/spring-properties.md").stream()
                .map(text -> text.replaceAll("\\[.*", "")))
        .containsAll(properties(properties, "holdfast."));
  }

  private static List<String> properties(Class<?> record, String prefix) {
    return Arrays.stream(record.getRecordComponents())
        .flatMap(component -> {
          String name =
              prefix + component.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
          return component.getType().isRecord()
              ? properties(component.getType(), name + ".").stream()
              : Stream.of(name);
        })
        .toList();
  }

  @Test
  void everyGuarantee_hasATest() {
    String page = Repository.read("docs/guarantees.md");
    for (String part : page.split("\n## ", -1)) {
      if (part.matches("(?s)[SL]\\d: .*")) {
        String checkedBySection = part.substring(part.indexOf("**Checked by**"));
        assertThat(checkedBySection)
            .as(part.lines().findFirst().orElse(""))
            .containsPattern("(Test|Contract)`");
      }
    }
  }

  @Test
  void everyRegressionCase_namesATest() {
    String coveredCases =
        Repository.read("testing/verification/cases.md").split("## Not covered", 2)[0];

    assertThat(coveredCases.lines().filter(row -> row.matches("\\| C\\d.*")))
        .isNotEmpty()
        .allMatch(row -> row.matches(".*(Test|Contract)(#\\w+)?`[^|]*\\|"));
  }

  private static List<String> codeSpans(String page) {
    return Repository.page(page).codeSpans().stream().map(CodeBlock.Line::text).toList();
  }
}
