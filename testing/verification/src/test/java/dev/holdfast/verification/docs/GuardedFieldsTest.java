package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that every non-final field and non-concurrent collection of the engine documents its
 * thread safety ("Guarded by", "Confined to"): in a comment above its group of fields, or in the
 * class comment.
 */
class GuardedFieldsTest {

  private static final String ENGINE = "holdfast-core/src/main/java/dev/holdfast/engine/";
  private static final Pattern MUTABLE =
      Pattern.compile(
          "(?m)^ +private (?:(?!static|final)[^=;(){]*?\\b(\\w+)(?: =[^;]*)?;"
              + "|final [^=;(){]*?(\\w+) =\\s+new (?:\\w*(?<!Concurrent)Hash|ArrayDeque))");
  private static final Pattern CLASS_POLICY =
      Pattern.compile("(?i)guarded[\\s*]+by|confined[\\s*]+to");
  private static final Pattern FIELD_POLICY =
      Pattern.compile("(?i)guarded by|confined to|written |needs no lock");

  private static List<String> undocumented(String source) {
    String classComment = source.substring(0, Math.max(0, source.indexOf("*/")));
    if (CLASS_POLICY.matcher(classComment).find()) {
      return List.of();
    }
    return MUTABLE
        .matcher(source)
        .results()
        .filter(field -> !FIELD_POLICY.matcher(textSinceBlankLine(source, field.start())).find())
        .map(field -> field.group(field.group(1) == null ? 2 : 1))
        .toList();
  }

  private static String textSinceBlankLine(String source, int field) {
    return source.substring(source.lastIndexOf("\n\n", field) + 1, field);
  }

  @Test
  void everyMutableField_documentsItsThreadSafety() {
    assertThat(Repository.files(name -> name.startsWith(ENGINE)))
        .isNotEmpty()
        .allSatisfy(file -> assertThat(undocumented(Repository.read(file))).isEmpty());
  }

  @Test
  void undocumentedFields_areFound() {
    String source =
        """
          private volatile State state = State.OPEN;
          // Guarded by mutex.
          private int documented;

          private int count;
          private final Map<String, Thread> holds = new HashMap<>(4);
          private final Map<String, Thread> safe = new ConcurrentHashMap<>();
          private final String name;
        """;

    assertThat(undocumented(source)).containsExactly("state", "count", "holds");
    assertThat(undocumented("/** Confined to one thread. */\n" + source)).isEmpty();
  }
}
