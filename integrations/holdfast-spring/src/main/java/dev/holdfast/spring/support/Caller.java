package dev.holdfast.spring.support;

import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A method on the calling thread's stack. Everything that recognizes a stack frame by its class
 * name is here, because no API answers these questions, and a library may rename its classes.
 */
public record Caller(Class<?> type, String method) {
  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private static final String LAMBDA = "lambda$";

  /** The classes that only pass on the application's release. */
  private static final Pattern FORWARDS =
      Pattern.compile(
          "(java|jdk|kotlin|org\\.springframework)\\..*|dev\\.holdfast\\."
              + "(engine\\.(lock|lease|multilock)\\.|spring\\.(held|support|integration)\\.)?[^.]*");

  /** The classes that have their own rules for transactions. */
  private static final Pattern MANAGES_LOCK =
      Pattern.compile(
          "dev\\.holdfast\\.(engine.*|guard\\.jdbc|kotlin|shedlock"
              + "|spring\\.(intercept|template|partition))\\.[^.]*");

  private static final Set<String> TEMPLATE =
      Set.of(
          "dev.holdfast.spring.HoldfastTemplate$Call",
          "dev.holdfast.spring.template.TemplateLocking",
          "dev.holdfast.spring.template.TemplateCall",
          "dev.holdfast.spring.template.TemplateLock",
          "dev.holdfast.spring.template.TemplatePartitions");

  private static final String TRANSACTION_TEMPLATE =
      "org.springframework.transaction.support.TransactionTemplate";

  /** The classes between the application and that one, as in a call with {@code inTransaction}. */
  private static final Pattern FORWARDS_TRANSACTION =
      Pattern.compile(
          "(java|org\\.springframework\\.transaction\\.support)\\..*|dev\\.holdfast\\.(guard\\.fence"
              + "\\..*|spring\\.((intercept|template|held|fence)\\.[^.]*|HoldfastTemplate\\$Call))");

  /**
   * The application's method that runs the callback of a {@code TransactionTemplate}. Empty if such
   * callbacks are nested, because the stack does not show which of them has begun the transaction.
   */
  public static Optional<Caller> ofTransactionTemplate() {
    List<StackFrame> callers = new ArrayList<>();
    boolean inTemplate = false;
    for (StackFrame frame : STACK.walk(Stream::toList)) {
      if (frame.getClassName().equals(TRANSACTION_TEMPLATE)) {
        inTemplate = true;
      } else if (inTemplate && !FORWARDS_TRANSACTION.matcher(frame.getClassName()).matches()) {
        inTemplate = false;
        callers.add(frame);
      }
    }
    return callers.stream()
        .filter(it -> callers.size() == 1)
        .filter(it -> !it.getClassName().matches("(jdk|org\\.springframework)\\..*"))
        .map(it -> new Caller(it.getDeclaringClass(), it.getMethodName()))
        .findFirst();
  }

  /** The method that is calling the template, or one of its locks. */
  static Caller ofTemplate() {
    return STACK
        .walk(frames ->
            first(
                frames.dropWhile(it -> !TEMPLATE.contains(it.getClassName())),
                it -> !it.startsWith("java.") && !TEMPLATE.contains(it)))
        .orElseGet(() -> new Caller(Thread.class, "run"));
  }

  /** The method that releases a lock, unless Holdfast manages that lock. */
  public static Optional<Caller> ofRelease() {
    return find(it -> !FORWARDS.matcher(it).matches())
        .filter(it -> !MANAGES_LOCK.matcher(it.type.getName()).matches());
  }

  /** Whether Spring runs this call for {@code @Scheduled} or {@code @Async}. */
  public static boolean isTaskRunner() {
    String runner = "org[.]springframework[.].*[.](Scheduled|AsyncExecutionInterceptor).*";
    return find(it -> it.matches(runner)).isPresent();
  }

  /** Whether Spring is calling a transaction's synchronizations. */
  public static boolean isTransactionCallback() {
    String invoker = "org.springframework.transaction.support.TransactionSynchronizationUtils";
    return find(invoker::equals).isPresent();
  }

  /** Whether Spring's test framework is ending its transaction. */
  public static boolean isTestFramework() {
    String owner = "org.springframework.test.context.transaction.TransactionContext";
    return find(owner::equals).isPresent();
  }

  /** Whether a thread has called {@code System.exit}. */
  public static boolean isExiting(Thread thread) {
    return Stream.of(thread.getStackTrace())
        .filter(it -> it.getClassName().equals(Runtime.class.getName()))
        .anyMatch(it -> it.getMethodName().equals("exit"));
  }

  /** Finds the innermost match. It skips two frames: its own, and that of the question above. */
  private static Optional<Caller> find(Predicate<String> className) {
    return STACK.walk(frames -> first(frames.skip(2), className));
  }

  private static Optional<Caller> first(Stream<StackFrame> frames, Predicate<String> className) {
    return frames
        .filter(it -> className.test(it.getClassName()))
        .findFirst()
        .map(it -> new Caller(it.getDeclaringClass(), it.getMethodName()));
  }

  /** The name for messages, such as {@code com.shop.Orders.pay}. */
  public String place() {
    // The compilers of Java and Kotlin add these parts to a method's name for its lambdas.
    int start = method.startsWith(LAMBDA) ? LAMBDA.length() : 0;
    int end = method.indexOf('$', start);
    return type.getName() + "." + method.substring(start, end < 0 ? method.length() : end);
  }
}
