package dev.holdfast.spring.support;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** A method on the calling thread's stack. */
public record Caller(Class<?> type, String method) {
  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  /** What the compilers of Java and Kotlin add to a method's name for its lambdas. */
  private static final Pattern SYNTHETIC = Pattern.compile("^lambda\\$|\\$.*");

  /** Finds the innermost method whose class name matches. */
  public static Optional<Caller> find(Predicate<String> className) {
    return STACK
        .walk(frames -> frames.skip(1).filter(it -> className.test(it.getClassName())).findFirst())
        .map(it -> new Caller(it.getDeclaringClass(), it.getMethodName()));
  }

  /** The name for messages, such as {@code com.shop.Orders.pay}. */
  public String place() {
    return type.getName() + "." + SYNTHETIC.matcher(method).replaceAll("");
  }
}
