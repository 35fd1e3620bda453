package dev.holdfast.spring.intercept;

import dev.holdfast.spring.LockedDeclarationException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.Expression;
import org.springframework.expression.ParseException;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.common.LiteralExpression;
import org.springframework.expression.common.TemplateParserContext;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;

/** The template of a lock's name: text and expressions, checked when it is read. */
final class LockName {

  private static final Logger LOGGER = System.getLogger(LockName.class.getName());
  private static final ParameterNameDiscoverer NAMES = new DefaultParameterNameDiscoverer();
  private static final SpelExpressionParser PARSER = new SpelExpressionParser();
  private static final Pattern VARIABLE = Pattern.compile("#([A-Za-z_][A-Za-z0-9_]*)");
  private static final Pattern BY_POSITION = Pattern.compile("[pa](\\d+)");

  private final String template;
  private final String where;
  private final Method method;
  private final BeanFactory beans;
  private final List<Expression> parts;
  private final boolean strict;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** What expressions see without a variable. */
  record Root(Object target, Method method, List<@Nullable Object> args, Class<?> targetClass) {}

  /**
   * Reads a template.
   *
   * @param where the method, for messages
   * @param strict whether ambiguous values are rejected instead of logged
   * @throws LockedDeclarationException if it can't be read, or names what is not there
   */
  LockName(String template, String where, Method method, BeanFactory beans, boolean strict) {
    this.strict = strict;
    this.template = template;
    this.where = where;
    this.method = method;
    this.beans = beans;
    this.parts = parse();
  }

  private List<Expression> parse() {
    if (template.isBlank()) {
      throw new LockedDeclarationException(
          where + ": @Locked has no name; add one, such as @Locked(\"order:#{#orderId}\")");
    }
    Expression whole;
    try {
      whole = PARSER.parseExpression(template, new TemplateParserContext());
    } catch (ParseException unreadable) {
      throw new LockedDeclarationException(
          where + ": the name '" + template + "' cannot be parsed: " + unreadable.getMessage());
    }
    List<Expression> found =
        whole instanceof CompositeStringExpression composite
            ? List.of(composite.getExpressions())
            : List.of(whole);
    for (Expression part : found) {
      if (part instanceof LiteralExpression) {
        checkText(part.getExpressionString());
      } else if (part instanceof SpelExpression spel) {
        checkVariables(spel.getAST());
      }
    }
    return found;
  }

  /** Text that looks like a forgotten expression would be one lock for all. */
  private void checkText(String text) {
    Matcher variable = VARIABLE.matcher(text);
    while (variable.find()) {
      boolean begins = variable.start() == 0 && template.startsWith(text);
      if (begins || names().contains(variable.group(1)) || byPosition(variable.group(1))) {
        throw new LockedDeclarationException(
            where
                + ": the name '"
                + template
                + "' contains the literal text '"
                + variable.group()
                + "'; write #{"
                + variable.group()
                + "}");
      }
    }
    for (String name : names()) {
      if (text.contains("{" + name + "}")) {
        throw new LockedDeclarationException(
            where
                + ": the name '"
                + template
                + "' contains the literal text '{"
                + name
                + "}'; write #{#"
                + name
                + "}");
      }
    }
  }

  private void checkVariables(SpelNode node) {
    if (node instanceof VariableReference) {
      Matcher variable = VARIABLE.matcher(node.toStringAST());
      if (variable.lookingAt()) {
        checkVariable(variable.group(1));
      }
    }
    for (int i = 0; i < node.getChildCount(); i++) {
      checkVariables(node.getChild(i));
    }
  }

  private void checkVariable(String name) {
    if (name.equals("root") || name.equals("this") || byPosition(name) || names().contains(name)) {
      return;
    }
    String[] known = NAMES.getParameterNames(method);
    throw new LockedDeclarationException(
        where
            + ": the name '"
            + template
            + "' uses #"
            + name
            + ", and there is no such parameter; "
            + (known == null
                ? "the class file has no parameter names, so compile with -parameters,"
                    + " or write #p0 for the first one"
                : "the parameters are " + Arrays.toString(known)));
  }

  private boolean byPosition(String name) {
    Matcher position = BY_POSITION.matcher(name);
    return position.matches()
        && position.group(1).length() < 4
        && Integer.parseInt(position.group(1)) < method.getParameterCount();
  }

  private List<String> names() {
    String[] known = NAMES.getParameterNames(method);
    return known == null ? List.of() : List.of(known);
  }

  /**
   * The name for one call.
   *
   * @throws IllegalArgumentException if a part is null or empty, or fails
   */
  String of(Object target, @Nullable Object[] args, Class<?> targetClass) {
    MethodBasedEvaluationContext context =
        new MethodBasedEvaluationContext(
            new Root(target, method, Arrays.asList(args), targetClass), method, args, NAMES);
    context.setBeanResolver(new BeanFactoryResolver(beans));
    List<String> texts = new ArrayList<>(parts.size());
    for (Expression part : parts) {
      texts.add(text(part, context));
    }
    return String.join("", texts);
  }

  private String text(Expression part, MethodBasedEvaluationContext context) {
    if (part instanceof LiteralExpression) {
      return part.getExpressionString();
    }
    Object value;
    try {
      value = part.getValue(context);
    } catch (EvaluationException failed) {
      throw new IllegalArgumentException(told(part) + "failed: " + failed.getMessage(), failed);
    }
    NameValues values = values(part, "");
    values.check(value);
    String text = String.valueOf(value);
    values.checkText(text, method.getDeclaringClass().getClassLoader());
    Map<String, @Nullable Object> operands = new LinkedHashMap<>();
    new NameOperands(new ExpressionState(context), text.contains("null"), operands::put)
        .visit(((SpelExpression) part).getAST(), false);
    operands.forEach(
        (source, operand) ->
            values(part, "uses " + source + ", which ").checkOperand(operand, operands.values()));
    return text;
  }

  private NameValues values(Expression part, String subject) {
    Consumer<String> reject =
        problem -> {
          throw new IllegalArgumentException(told(part) + subject + problem);
        };
    // Such a name stays as it is: changing it would split the lock during a rolling deploy.
    Consumer<String> warn =
        problem -> {
          if (!warned.getAndSet(true)) {
            LOGGER.log(Level.WARNING, told(part) + subject + problem);
          }
        };
    return new NameValues(reject, strict ? reject : warn);
  }

  /** How messages about a part begin. */
  private String told(Expression part) {
    return where + ": #{" + part.getExpressionString() + "} in the lock's name '" + template + "' ";
  }

  @Override
  public String toString() {
    return template;
  }
}
