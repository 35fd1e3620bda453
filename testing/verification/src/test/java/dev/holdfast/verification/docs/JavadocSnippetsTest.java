package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the examples in the Javadoc of {@code DistributedLock} compile as readers see them.
 */
class JavadocSnippetsTest {

  private static final String FILE =
      "holdfast-core/src/main/java/dev/holdfast/DistributedLock.java";

  @TempDir Path folder;

  @Test
  void examplesOfDistributedLock_compileWhenCopied() {
    List<JavaProgram> examples = examplesIn(Repository.read(FILE));

    assertThat(examples)
        .extracting(JavaProgram::source)
        .anyMatch(source -> source.contains(".tryLock("))
        .anyMatch(source -> source.contains(".acquire("));
    assertThat(problems(examples)).isEmpty();
  }

  @Test
  void exampleWithUnknownMethod_failsToCompile() {
    assertThat(problems(examplesIn(" * <pre>{@code\n * locks.noSuchMethod();\n * }</pre>")))
        .singleElement()
        .asString()
        .contains("line 2", "noSuchMethod");
  }

  private static List<JavaProgram> examplesIn(String source) {
    return JavaProgram.visibleOf(pageOf(FILE, source));
  }

  /** Converts the source to a page with the same line numbers, whose last line names the client. */
  static MarkdownPage pageOf(String file, String source) {
    Stream<String> lines =
        source
            .lines()
            .map(line -> line.replaceFirst("^\\s*\\* ?", ""))
            .map(line -> line.replace("<pre>{@code", "```java").replace("}</pre>", "```"));
    return MarkdownPage.parse(
        file, Stream.concat(lines, Stream.of("`locks` is a client.")).toList());
  }

  private List<String> problems(List<JavaProgram> examples) {
    JavaRunner runner = new JavaRunner(folder);
    return examples.stream()
        .flatMap(example -> runner.compile(example, example.source()).stream())
        .toList();
  }
}
