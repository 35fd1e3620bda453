package dev.holdfast.store.support;

import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the threads on which a framework interleaves many requests, such as event loops. Each
 * of those requests can reenter a lock that the thread owns. Only the framework's own mark counts,
 * and never a thread's name. Thread-safe.
 */
public final class SharedThreads {

  /** The supertypes of such threads in Reactor, RxJava and Undertow. */
  private static final Set<String> MARKS =
      Set.of(
          "reactor.core.scheduler.NonBlocking",
          "io.reactivex.rxjava3.internal.schedulers.NonBlockingThread",
          "org.xnio.XnioIoThread");

  /** The classes that only pass on the application's call. */
  private static final Pattern FORWARDS =
      Pattern.compile(
          "(java|jdk|kotlin|org\\.springframework)\\..*|dev\\.holdfast\\.(DistributedLock|engine\\."
              + "|store\\.support\\.SharedThreads|spring\\.(intercept|template)\\."
              + "|spring\\.integration\\.(Registry|Timed)Lock).*");

  private static final int PLACES_MAX = 1_000;

  private static final StackWalker STACK =
      StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_HIDDEN_FRAMES));

  /** An application can also declare its threads to Reactor, with a predicate. */
  private static final @Nullable Method REACTOR_TEST = findReactorTest();

  private static final ThreadLocal<Boolean> MARKED = new ThreadLocal<>();
  private static final Set<String> REPORTED = ConcurrentHashMap.newKeySet();

  private SharedThreads() {}

  /** Whether the calling thread is such a thread. */
  public static boolean isCurrent() {
    return isMarked(Thread.currentThread().getClass()) || isDeclaredToReactor();
  }

  /** Warns once for each method that takes a thread's lock on such a thread. */
  public static void warnIfCurrent(Supplier<String> lockName) {
    if (isCurrent() && REPORTED.size() < PLACES_MAX) {
      String place = callingMethod();
      if (REPORTED.add(place)) {
        System.getLogger(SharedThreads.class.getName())
            .log(
                Level.WARNING,
                "{0} locks ''{1}'' on thread {2}, which many requests share. This lock belongs to"
                    + " the thread, so it does not exclude those that run there before the unlock."
                    + " Use acquireAsync, whose lease belongs to no thread, or run the code from"
                    + " lock to unlock as one task on a thread that may block",
                place,
                lockName.get(),
                Thread.currentThread().getName());
      }
    }
  }

  private static boolean isMarked(Class<?> threadType) {
    if (threadType.getClassLoader() == null) {
      return false;
    }
    Boolean marked = MARKED.get();
    if (marked == null) {
      marked = hasSupertype(threadType, MARKS::contains) || runsNettyEventLoop(threadType);
      MARKED.set(marked);
    }
    return marked;
  }

  /**
   * Covers Vert.x and shaded copies too. Netty's thread class alone is no mark, because ordinary
   * pools and Vert.x's workers also use it.
   */
  private static boolean runsNettyEventLoop(Class<?> threadType) {
    Predicate<String> isLoop = name -> name.endsWith(".channel.EventLoop");
    return hasSupertype(threadType, name -> name.endsWith(".FastThreadLocalThread"))
        && STACK.walk(frames ->
            frames
                .filter(it -> it.getMethodName().equals("run"))
                .anyMatch(it -> hasSupertype(it.getDeclaringClass(), isLoop)));
  }

  private static boolean hasSupertype(@Nullable Class<?> type, Predicate<String> name) {
    return type != null
        && (name.test(type.getName())
            || hasSupertype(type.getSuperclass(), name)
            || Stream.of(type.getInterfaces()).anyMatch(it -> hasSupertype(it, name)));
  }

  private static @Nullable Method findReactorTest() {
    try {
      return Class.forName("reactor.core.scheduler.Schedulers").getMethod("isInNonBlockingThread");
    } catch (ReflectiveOperationException | LinkageError absent) {
      return null;
    }
  }

  private static boolean isDeclaredToReactor() {
    try {
      return REACTOR_TEST != null && Boolean.TRUE.equals(REACTOR_TEST.invoke(null));
    } catch (ReflectiveOperationException failedPredicate) {
      return false;
    }
  }

  /** The application's method that locks. For a method reference, only its class is known. */
  public static String callingMethod() {
    return STACK
        .walk(frames ->
            frames.filter(it -> !FORWARDS.matcher(it.getClassName()).matches()).findFirst())
        .map(SharedThreads::describe)
        .orElse("A method");
  }

  private static String describe(StackFrame frame) {
    return frame.getDeclaringClass().isHidden()
        ? frame.getClassName().replaceFirst("\\$\\$Lambda.*", "")
        : frame.getClassName() + "." + frame.getMethodName().replaceAll("^lambda\\$|\\$.*", "");
  }
}
