package dev.holdfast.spring.declaration;

import java.text.MessageFormat;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.AccessException;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.MethodExecutor;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.support.ReflectiveConstructorResolver;
import org.springframework.expression.spel.support.ReflectiveMethodResolver;
import org.springframework.expression.spel.support.StandardEvaluationContext;

/** Records the values that one evaluation turns into text or a hash code, and repeats no call. */
final class NameContext extends MethodBasedEvaluationContext implements TypeConverter {
  private static final EvaluationContext PLAIN = new StandardEvaluationContext();
  private static final List<Class<?>> TEXT_CLASSES =
      List.of(String.class, StringBuilder.class, Objects.class, Arrays.class, MessageFormat.class);
  private static final Pattern FIXED_SCALE = Pattern.compile("%[\\d$.,]*f");

  final List<@Nullable Object> printed = new ArrayList<>();
  final List<@Nullable Object> hashed = new ArrayList<>();
  final VaryingValues varying = new VaryingValues();

  NameContext(LockName.Root root, @Nullable Object[] args) {
    super(root, root.method(), args, LockName.PARAMETER_NAMES);
    setTypeConverter(this);
    // Both resolvers get a plain context, because canConvert would change the choice of overloads.
    setMethodResolvers(List.of(new Methods()));
    setConstructorResolvers(
        List.of(
            (context, name, types) ->
                new ReflectiveConstructorResolver()
                    .resolve(new StandardEvaluationContext(), name, types)));
  }

  /** Accepts every conversion to text, so that {@code +} passes all but strings and null. */
  @Override
  public boolean canConvert(@Nullable TypeDescriptor from, TypeDescriptor to) {
    return to.getType() == String.class || PLAIN.getTypeConverter().canConvert(from, to);
  }

  @Override
  public @Nullable Object convertValue(
      @Nullable Object value, @Nullable TypeDescriptor from, TypeDescriptor to) {
    // Unlike a constructor's parameter, the target of + has no source but its class.
    if (to.getSource() == String.class) {
      printed.add(value);
      if (!PLAIN.getTypeConverter().canConvert(from, to)) {
        return String.valueOf(value);
      }
    }
    return PLAIN.getTypeConverter().convertValue(value, from, to);
  }

  private void called(Object target, String name, @Nullable Object[] args) {
    List<@Nullable Object> values = new ArrayList<>();
    if (TEXT_CLASSES.contains(target instanceof Class<?> type ? type : target.getClass())) {
      values.addAll(Arrays.asList(args));
    } else if (args.length == 0
        && (name.equals("toString") || name.equals("hashCode") || target instanceof Number)) {
      values.add(target);
    }
    switch (name) {
      case "hash", "hashCode" ->
          values.forEach(it -> hashed.add(target == Arrays.class ? LockName.elementsOf(it) : it));
      case "concat", "join", "valueOf", "append" -> printed.addAll(values);
      case "toString", "toPlainString", "toEngineeringString" ->
          values.stream().filter(it -> it != null || args.length == 1).forEach(printed::add);
      case "format", "formatted" -> {
        Object format =
            target instanceof String
                ? target
                : values.stream().filter(String.class::isInstance).findFirst();
        boolean fixed = FIXED_SCALE.matcher(format.toString()).find();
        values.stream().filter(it -> !(fixed && it instanceof Number)).forEach(printed::add);
      }
      default -> {}
    }
  }

  /** A subclass, because SpEL caches the executors of no other resolver. */
  private static final class Methods extends ReflectiveMethodResolver {
    @Override
    public @Nullable MethodExecutor resolve(
        EvaluationContext unused, Object object, String name, List<TypeDescriptor> types)
        throws AccessException {
      MethodExecutor executor = super.resolve(PLAIN, object, name, types);
      if (executor == null) {
        return null;
      }
      return (context, target, args) -> {
        ((NameContext) context).called(target, name, args);
        TypedValue result = executor.execute(PLAIN, target, args);
        ((NameContext) context).varying.returned(target, name, result.getValue());
        return result;
      };
    }
  }
}
