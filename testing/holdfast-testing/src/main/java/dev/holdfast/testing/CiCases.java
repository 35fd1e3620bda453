package dev.holdfast.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.Arrays;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.UniqueId;

/** Leaves the other cases of a slow parameterized test to the {@linkplain Depth#FULL full} run. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(CiCases.Condition.class)
public @interface CiCases {

  /** The numbers of the cases that every run has, counted from 1. */
  int[] value();

  /** Skips the other cases. */
  final class Condition implements ExecutionCondition {

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
      UniqueId.Segment id = UniqueId.parse(context.getUniqueId()).getLastSegment();
      int[] cases = context.getRequiredTestMethod().getAnnotation(CiCases.class).value();
      return Depth.isFull()
              || !id.getType().equals("test-template-invocation")
              || Arrays.stream(cases).anyMatch(number -> id.getValue().equals("#" + number))
          ? ConditionEvaluationResult.enabled("This run has the case")
          : ConditionEvaluationResult.disabled("Further cases; dev/test --full runs them");
    }
  }
}
