package dev.holdfast.spring.declaration;

import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
import org.springframework.util.ObjectUtils;

/** A lock name template of literal text and SpEL expressions, validated when it is parsed. */
public final class LockName {

  private static final ParameterNameDiscoverer PARAMETER_NAMES =
      new DefaultParameterNameDiscoverer();
  private static final SpelExpressionParser PARSER = new SpelExpressionParser();
  private static final Pattern VARIABLE = Pattern.compile("#([A-Za-z_][A-Za-z0-9_]*)");
  private static final Pattern POSITIONAL_VARIABLE = Pattern.compile("[pa](\\d+)");

  private final String template;
  private final String methodName;
  private final Method method;
  private final BeanFactory beans;
  private final List<Expression> parts;
  private final Use use;
  private final Reporter reporter;
  private final ValueClasses valueClasses;

  /** Written only by the constructor. */
  private boolean namesParameter;

  /**
   * Where the template is declared. This determines how collections and ambiguous values are
   * handled. A value is ambiguous if callers get the same lock only when they all pass it in the
   * same form, as with an unsorted set.
   */
  enum Use {
    /** In {@code name}: collections and ambiguous values cause a warning. */
    SINGLE,
    /** In the {@code name} of a fenced method: ambiguous values are rejected. */
    SINGLE_FENCED,
    /** In {@code names}: ambiguous values are rejected, and a collection yields several names. */
    ONE_OF_SEVERAL
  }

  /** The SpEL root object. */
  record Root(Object target, Method method, List<@Nullable Object> args, Class<?> targetClass) {}

  /**
   * Parses a template.
   *
   * @param methodName the method, for messages
   * @throws LockedDeclarationException if it is malformed, or refers to an unknown parameter
   */
  LockName(String template, String methodName, Method method, BeanFactory beans, Use use) {
    this.use = use;
    this.template = template;
    this.methodName = methodName;
    this.method = method;
    this.beans = beans;
    this.reporter = Reporter.of(beans);
    this.valueClasses = new ValueClasses(method);
    this.parts = parse();
  }

  /**
   * False if the literal text at their starts shows that the two templates name different locks.
   */
  public boolean mayEqual(LockName other) {
    String own = leadingText();
    String others = other.leadingText();
    return own.equals(others)
        || (own.startsWith(others) && !other.isLiteral())
        || (others.startsWith(own) && !isLiteral());
  }

  private boolean isLiteral() {
    return parts.stream().allMatch(LiteralExpression.class::isInstance);
  }

  private String leadingText() {
    return parts.getFirst() instanceof LiteralExpression text ? text.getExpressionString() : "";
  }

  private List<Expression> parse() {
    if (template.isBlank()) {
      throw new LockedDeclarationException(
          methodName + ": @Locked has no name; add one, such as @Locked(\"order:#{#orderId}\")");
    }
    Expression parsed;
    try {
      parsed = PARSER.parseExpression(template, new TemplateParserContext());
    } catch (ParseException malformed) {
      throw invalid("cannot be parsed: " + malformed.getMessage());
    }
    List<Expression> expressions =
        parsed instanceof CompositeStringExpression composite
            ? List.of(composite.getExpressions())
            : List.of(parsed);
    for (Expression part : expressions) {
      if (part instanceof LiteralExpression) {
        checkLiteralText(part.getExpressionString());
      } else if (part instanceof SpelExpression spel) {
        checkVariables(spel.getAST());
      }
    }
    return expressions;
  }

  /**
   * Rejects literal text that looks like a mistyped expression, since all calls would share one
   * lock.
   */
  private void checkLiteralText(String text) {
    Matcher variable = VARIABLE.matcher(text);
    while (variable.find()) {
      boolean startsTemplate = variable.start() == 0 && template.startsWith(text);
      if (startsTemplate
          || parameterNames().contains(variable.group(1))
          || isPositional(variable.group(1))) {
        throw invalid(
            "contains the literal text '%1$s'; write #{%1$s}".formatted(variable.group()));
      }
    }
    for (String name : parameterNames()) {
      if (text.contains("{" + name + "}")) {
        throw invalid("contains the literal text '{%1$s}'; write #{#%1$s}".formatted(name));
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
    if (name.equals("root") || name.equals("this")) {
      return;
    }
    if (isPositional(name) || parameterNames().contains(name)) {
      namesParameter |= !isPositional(name);
      if (KotlinFunctions.isShifted(method, parameterNames(), isPositional(name))) {
        reporter.report(Warning.SHIFTED_PARAMETER, methodName, name, template);
      }
      return;
    }
    String[] names = PARAMETER_NAMES.getParameterNames(method);
    throw invalid(
        "uses #%s, and there is no such parameter; ".formatted(name)
            + (names == null
                ? "the class file has no parameter names, so compile with -parameters,"
                    + " or write #p0 for the first one"
                : "the parameters are " + Arrays.toString(names)));
  }

  private LockedDeclarationException invalid(String problem) {
    return new LockedDeclarationException(methodName + ": the name '" + template + "' " + problem);
  }

  private boolean isPositional(String name) {
    Matcher position = POSITIONAL_VARIABLE.matcher(name);
    return position.matches()
        && position.group(1).length() < 4
        && Integer.parseInt(position.group(1)) < method.getParameterCount();
  }

  private List<String> parameterNames() {
    String[] names = PARAMETER_NAMES.getParameterNames(method);
    return names == null ? List.of() : List.of(names);
  }

  /** Whether an expression refers to a parameter by its name. */
  boolean namesParameter() {
    return namesParameter;
  }

  /**
   * Evaluates the template for one call.
   *
   * @return one name, or one per element if a template in {@code names} contains a collection
   * @throws IllegalArgumentException if a part is null or empty, or its evaluation fails
   */
  public List<String> evaluate(Object target, @Nullable Object[] args, Class<?> targetClass) {
    return evaluate(target, method, args, targetClass);
  }

  /** Evaluates the template with {@code called} as {@code #root.method}. */
  List<String> evaluate(
      Object target, Method called, @Nullable Object[] args, Class<?> targetClass) {
    MethodBasedEvaluationContext context =
        new MethodBasedEvaluationContext(
            new Root(target, called, Arrays.asList(args), targetClass),
            method,
            args,
            PARAMETER_NAMES);
    context.setBeanResolver(new BeanFactoryResolver(beans));
    List<String> names = new ArrayList<>(List.of(""));
    boolean expanded = false;
    for (Expression part : parts) {
      Object value = valueOf(part, context);
      Collection<?> elements = use == Use.ONE_OF_SEVERAL ? elementsOf(value) : null;
      if (elements == null) {
        String text = toText(part, value, context);
        if (part.getExpressionString().contains("toString()")) {
          Arrays.stream(args).forEach(it -> warnIfValueClass(part, "", it, text));
        }
        names.replaceAll(name -> name + text);
      } else if (expanded) {
        throw new IllegalArgumentException(
            messagePrefix(part) + "is its second collection; use one template for each");
      } else {
        expanded = true;
        String prefix = names.removeFirst();
        elements.forEach(it -> names.add(prefix + validate(part, "has an element that ", it)));
        warnIfVarying(part, String.join(" ", names), elements, context);
        elements.stream()
            .limit(1)
            .forEach(
                it -> warnIfValueClass(part, part.getExpressionString(), it, String.valueOf(it)));
      }
    }
    return names;
  }

  /** Only warns, whatever the use, because programs whose callers agree on a form work. */
  private void warnIfVarying(
      Expression part, String text, Collection<?> values, MethodBasedEvaluationContext context) {
    new VaryingValues(part.getExpressionString(), text)
        .find(values, context)
        .ifPresent(it -> report(Warning.AMBIGUOUS_NAME, part, it));
  }

  private void warnIfValueClass(
      Expression part, String source, @Nullable Object value, String text) {
    valueClasses
        .findAmbiguous(source, value, text)
        .ifPresent(type -> report(Warning.VALUE_CLASS_IN_NAME, part, type.getName()));
  }

  private @Nullable Object valueOf(Expression part, MethodBasedEvaluationContext context) {
    try {
      return part.getValue(context);
    } catch (EvaluationException failure) {
      throw new IllegalArgumentException(
          messagePrefix(part) + "failed: " + failure.getMessage(), failure);
    }
  }

  /**
   * Null unless the value is a collection or an array. Byte and char arrays count as single values.
   */
  private static @Nullable Collection<?> elementsOf(@Nullable Object value) {
    if (ObjectUtils.isArray(value) && !(value instanceof byte[] || value instanceof char[])) {
      return Arrays.asList(ObjectUtils.toObjectArray(value));
    }
    return value instanceof Collection<?> elements ? elements : null;
  }

  private String toText(
      Expression part, @Nullable Object value, MethodBasedEvaluationContext context) {
    if (!(part instanceof SpelExpression spel)) {
      return part.getExpressionString();
    }
    String text = validate(part, "", value);
    Map<String, @Nullable Object> operands = new LinkedHashMap<>();
    new NameOperands(new ExpressionState(context), text.contains("null"), operands::put)
        .visit(spel.getAST(), false);
    operands.forEach((source, operand) -> {
      String operandPrefix = "uses " + source + ", which ";
      validator(part, operandPrefix).checkOperand(operand, operands.values());
      checkNoCollection(part, operandPrefix, operand);
    });
    operands.put(part.getExpressionString(), value);
    operands.forEach((source, operand) -> warnIfValueClass(part, source, operand, text));
    warnIfVarying(part, text, operands.values(), context);
    return text;
  }

  private String validate(Expression part, String operandPrefix, @Nullable Object value) {
    NameValueValidator validator = validator(part, operandPrefix);
    validator.check(value);
    String text = String.valueOf(value);
    validator.checkText(text, method.getDeclaringClass().getClassLoader());
    checkNoCollection(part, operandPrefix, value);
    return text;
  }

  private void checkNoCollection(Expression part, String operandPrefix, @Nullable Object value) {
    if (elementsOf(value) != null || value instanceof Map) {
      if (use == Use.ONE_OF_SEVERAL) {
        throw new IllegalArgumentException(
            Warning.COLLECTION_IN_NAME.format(
                methodName, part.getExpressionString(), template, operandPrefix));
      }
      report(Warning.COLLECTION_IN_NAME, part, operandPrefix);
    } else if (use == Use.ONE_OF_SEVERAL && value instanceof Iterable && !(value instanceof Path)) {
      // Reject a plain Iterable in names instead of expanding it into one name per element, because
      // it may be infinite or readable only once.
      throw new IllegalArgumentException(
          messagePrefix(part)
              + operandPrefix
              + "is an Iterable but not a Collection, and would form one name. To lock each"
              + " element, convert it to a List");
    }
  }

  private NameValueValidator validator(Expression part, String operandPrefix) {
    Consumer<String> reject =
        problem -> {
          throw new IllegalArgumentException(messagePrefix(part) + operandPrefix + problem);
        };
    // For an ambiguous value in a single name, only warn. Normalizing the value would change the
    // lock's name, so old and new instances would use different locks during a rolling deploy.
    Consumer<String> warn =
        problem -> report(Warning.AMBIGUOUS_NAME, part, operandPrefix + problem);
    return new NameValueValidator(reject, use == Use.SINGLE ? warn : reject);
  }

  private void report(Warning warning, Expression part, String detail) {
    reporter.report(warning, methodName, part.getExpressionString(), template, detail);
  }

  private String messagePrefix(Expression part) {
    return "%s: #{%s} in the lock's name '%s' "
        .formatted(methodName, part.getExpressionString(), template);
  }

  @Override
  public String toString() {
    return template;
  }
}
