package dev.holdfast.spring.declaration;

import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.Selection;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.Ternary;
import org.springframework.util.ObjectUtils;

/**
 * Finds the values that a SpEL expression in a lock name concatenates, so that they can be
 * validated: a null or empty operand would go unnoticed in the result. SpEL has no hook for
 * intermediate results, so the operands are evaluated a second time.
 *
 * @param callBeans whether to evaluate operands that call a bean. That repeats the call, which may
 *     be expensive
 * @param operandConsumer receives each operand's source text and value
 */
record NameOperands(
    ExpressionState state,
    boolean callBeans,
    BiConsumer<String, @Nullable Object> operandConsumer) {

  private static final Set<String> TEXT_METHODS =
      Set.of("concat", "format", "formatted", "join", "valueOf", "toString");

  void visit(SpelNode node, boolean isOperand) {
    if (node instanceof StringLiteral || node instanceof Projection || node instanceof Selection) {
      return;
    }
    if (node instanceof Ternary) {
      evaluate(
          node.getChild(0),
          condition -> {
            if (condition instanceof Boolean conditionResult) {
              visit(node.getChild(conditionResult ? 1 : 2), isOperand);
            }
          });
    } else if (node instanceof Elvis) {
      evaluate(
          node.getChild(0),
          value -> {
            boolean absent = ObjectUtils.isEmpty(value);
            visit(node.getChild(absent ? 1 : 0), isOperand && absent);
          });
    } else {
      if (isOperand && !(node instanceof OpPlus)) {
        if (!callBeans && usesBean(node)) {
          // This operand calls a bean and is not evaluated again. Report its source text as a
          // placeholder value, so that it counts as non-empty.
          operandConsumer.accept(node.toStringAST(), node.toStringAST());
        }
        evaluate(node, value -> operandConsumer.accept(node.toStringAST(), value));
      }
      // The arguments of a bean method are not checked: the bean may accept null.
      for (int i = 0;
          i < node.getChildCount() && !(node.getChild(i) instanceof BeanReference);
          i++) {
        visit(node.getChild(i), concatenates(node));
      }
    }
  }

  private static boolean concatenates(SpelNode node) {
    return node instanceof OpPlus
        || (node instanceof MethodReference method
            && TEXT_METHODS.contains(method.getName())
            // Exclude Objects.toString(value, default), whose operand may safely be null.
            && !(method.getName().equals("toString") && node.getChildCount() > 1));
  }

  private void evaluate(SpelNode node, Consumer<@Nullable Object> action) {
    if (!callBeans && usesBean(node)) {
      return;
    }
    try {
      action.accept(node.getValue(state));
    } catch (EvaluationException notEvaluable) {
      // Skip this operand. The expression as a whole evaluated without error, so it cannot have
      // used an operand that fails.
    }
  }

  private static boolean usesBean(SpelNode node) {
    boolean found = node instanceof BeanReference;
    for (int i = 0; i < node.getChildCount() && !found; i++) {
      found = usesBean(node.getChild(i));
    }
    return found;
  }
}
