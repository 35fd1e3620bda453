package dev.holdfast.testing;

import dev.holdfast.testing.server.DatabaseProgram;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.platform.engine.UniqueId;

/** Leaves the other cases of a slow parameterized test to the {@linkplain Depth#FULL full} run. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(CiCases.Condition.class)
public @interface CiCases {

  /**
   * The cases that every run has. A name lists the first arguments of a case, or all of them, as
   * its display name shows them: {@code "MARIADB, JPA"}. Write {@code ''} for an empty string.
   * Below full depth, the test fails if a name matches no case.
   */
  String[] value();

  /** Skips the other cases. */
  final class Condition implements ExecutionCondition {

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
      if (Depth.isFull()) {
        return ConditionEvaluationResult.enabled("This run has every case");
      }
      ExtensionContext.Store store = context.getStore(Namespace.create(CiCases.class));
      UniqueId.Segment id = UniqueId.parse(context.getUniqueId()).getLastSegment();
      if (!id.getType().equals("test-template-invocation")) {
        String[] names = context.getRequiredTestMethod().getAnnotation(CiCases.class).value();
        store.put(Selection.class, new Selection(List.of(names)));
        return ConditionEvaluationResult.enabled("This run has some cases");
      }
      return store.get(Selection.class) instanceof Selection selection
              && !selection.offer(context.getDisplayName())
          ? ConditionEvaluationResult.disabled("Further cases; dev/test --full runs them")
          : ConditionEvaluationResult.enabled("This run has the case");
    }

    /** The names and cases of one test. JUnit closes it after the last case. */
    private static final class Selection implements AutoCloseable {

      private final List<String> names;
      private final List<String> cases = new CopyOnWriteArrayList<>();

      Selection(List<String> names) {
        this.names = names;
      }

      /** Records a case, and returns whether it is selected. */
      boolean offer(String displayName) {
        // JUnit adds the case's number and the names of the parameters.
        String arguments =
            displayName.replaceFirst("^\\[\\d+] ", "").replaceAll("(^|, )\\w+ ?= ?", "$1");
        cases.add(arguments);
        return names.stream().anyMatch(name -> matches(name, arguments));
      }

      @Override
      public void close() {
        List<String> unmatched =
            names.stream()
                .filter(name -> cases.stream().noneMatch(arguments -> matches(name, arguments)))
                .filter(name -> !isOmittedDatabase(name))
                .toList();
        // Without any case, the whole test was skipped or has already failed.
        if (!unmatched.isEmpty() && !cases.isEmpty()) {
          throw new AssertionError(
              "@CiCases has names that match no case: %s. The cases are: %s"
                  .formatted(String.join("; ", unmatched), String.join("; ", cases)));
        }
      }

      private static boolean matches(String name, String arguments) {
        return (unquote(arguments) + ", ").startsWith(unquote(name) + ", ");
      }

      private static String unquote(String text) {
        return text.replaceAll("['\"]", "");
      }

      private static boolean isOmittedDatabase(String name) {
        return !System.getProperty("databases", name).contains(name)
            && Stream.of(DatabaseProgram.values()).anyMatch(it -> it.name().equals(name));
      }
    }
  }
}
