package dev.holdfast.spring.declaration;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;

/**
 * Recognizes results whose work runs after the method has returned. Types are compared by name, so
 * the answer does not depend on which adapter libraries are on the class path.
 */
public final class DeferredWork {

  /** These types and their subtypes represent unfinished work. */
  private static final Set<String> ASYNCHRONOUS =
      Set.of(
          "java.util.concurrent.CompletionStage",
          "java.util.concurrent.Flow$Publisher",
          "java.util.concurrent.Future",
          "org.reactivestreams.Publisher",
          "kotlin.sequences.Sequence",
          "kotlinx.coroutines.Job",
          "kotlinx.coroutines.channels.ReceiveChannel",
          "kotlinx.coroutines.channels.SendChannel",
          "kotlinx.coroutines.flow.Flow",
          "rx.Completable",
          "rx.Observable",
          "rx.Single",
          "io.reactivex.CompletableSource",
          "io.reactivex.MaybeSource",
          "io.reactivex.ObservableSource",
          "io.reactivex.SingleSource",
          "io.reactivex.parallel.ParallelFlowable",
          "io.reactivex.rxjava3.core.CompletableSource",
          "io.reactivex.rxjava3.core.MaybeSource",
          "io.reactivex.rxjava3.core.ObservableSource",
          "io.reactivex.rxjava3.core.SingleSource",
          "io.reactivex.rxjava3.parallel.ParallelFlowable",
          "io.smallrye.mutiny.Uni",
          "io.vertx.core.Future",
          "scala.concurrent.Future",
          "org.springframework.web.context.request.async.DeferredResult",
          "org.springframework.web.context.request.async.WebAsyncTask",
          "org.springframework.web.servlet.mvc.method.annotation.ResponseBodyEmitter",
          "org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody");

  /** Only this exact type counts as asynchronous: a class that implements it may be plain data. */
  private static final String CALLABLE = "java.util.concurrent.Callable";

  /** These types are often lazy, but can also be views of finished work. */
  private static final Set<String> POSSIBLY_LAZY =
      Set.of(
          "java.lang.Runnable",
          "java.util.Enumeration",
          "java.util.Iterator",
          "java.util.Spliterator",
          "java.util.function.Supplier",
          "java.util.stream.DoubleStream",
          "java.util.stream.IntStream",
          "java.util.stream.LongStream",
          "java.util.stream.Stream",
          "kotlin.Lazy",
          "kotlin.jvm.functions.Function0");

  /** Types that only wrap a value of their type argument. */
  private static final Set<String> WRAPPERS =
      Set.of(
          "java.util.Optional",
          "org.springframework.http.HttpEntity",
          "org.springframework.http.ResponseEntity");

  private static final ClassValue<Boolean> IS_ASYNCHRONOUS =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return ASYNCHRONOUS.contains(type.getName())
              || (type.getSuperclass() != null && get(type.getSuperclass()))
              || Arrays.stream(type.getInterfaces()).anyMatch(this::get);
        }
      };

  private DeferredWork() {}

  /** Strips wrappers such as {@code Optional} and {@code ResponseEntity} from a type. */
  static Class<?> unwrap(ResolvableType type) {
    Class<?> raw = type.toClass();
    return WRAPPERS.contains(raw.getName()) ? unwrap(type.getGeneric(0)) : raw;
  }

  /** Whether an object of this type stands for work that may not have run yet. */
  public static boolean isAsynchronous(Class<?> type) {
    return IS_ASYNCHRONOUS.get(type)
        || type.getName().equals(CALLABLE)
        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
  }

  static void warnIfPossiblyLazy(Class<?> type, String methodName, Reporter reporter) {
    if (POSSIBLY_LAZY.contains(type.getName())) {
      reporter.report(Warning.LAZY_RESULT, methodName, type.getName());
    }
  }

  /**
   * Warns once if a method returns an asynchronous result behind a general return type, such as
   * {@code Object}.
   */
  public static void warnIfAsynchronous(
      @Nullable Object result, String methodName, Reporter reporter) {
    if (result != null
        && !(result instanceof Future<?> future && future.isDone())
        && IS_ASYNCHRONOUS.get(result.getClass())) {
      reporter.report(Warning.ASYNCHRONOUS_RESULT, methodName, result.getClass().getName());
    }
  }
}
