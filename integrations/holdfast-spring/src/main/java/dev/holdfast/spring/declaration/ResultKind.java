package dev.holdfast.spring.declaration;

import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;

/** The kind of a method's return type, which determines when its lock is released. */
public enum ResultKind {
  /** Released when the method returns. */
  VALUE,
  /** Released when the returned stage completes. */
  STAGE,
  /** Acquired for each subscription, and released when it ends. */
  MONO,
  /** Like {@link #MONO}. */
  FLUX,
  /** A Kotlin {@code suspend} function: released when its coroutine ends. */
  SUSPEND,
  /** A Kotlin {@code Flow}: acquired for each collection, and released when it ends. */
  FLOW;

  /**
   * Classifies a method.
   *
   * @throws LockedDeclarationException if the lock cannot be held until the method's work ends
   */
  static ResultKind of(Method method, Class<?> targetClass, String methodName, Reporter reporter) {

    ResultKind kind = classify(method, methodName);
    ResolvableType declared = ResolvableType.forMethodReturnType(method, targetClass);
    // The lock is released when this value is delivered, so it must not represent unfinished work.
    ResolvableType delivered =
        switch (kind) {
          case VALUE -> declared;
          case STAGE, MONO -> declared.getGeneric(0);
          case SUSPEND -> KotlinFunctions.resultType(method, targetClass);
          // A stream's elements need no check, because they are consumed while the lock is held.
          case FLUX, FLOW -> ResolvableType.NONE;
        };
    Class<?> content = DeferredWork.unwrap(delivered);
    if (DeferredWork.isAsynchronous(content)) {
      throw new LockedDeclarationException(
          "%s: the work behind its %s would run after the lock is released; %s"
              .formatted(methodName, content.getName(), kind.advice()));
    }
    DeferredWork.warnIfPossiblyLazy(content, methodName, reporter);
    if (KotlinFunctions.isSuspendingLambda(delivered)) {
      reporter.report(Warning.SUSPENDING_RESULT, methodName);
    }
    if (kind == VALUE && KotlinFunctions.receivesScope(method)) {
      reporter.report(Warning.CALLERS_SCOPE, methodName);
    }
    if (kind == SUSPEND || kind == FLOW) {
      KotlinFunctions.requireLibraries(method, methodName);
    }
    return kind;
  }

  private String advice() {
    return this == SUSPEND
        ? "await the result inside the function, or return a Flow from a function that does not"
            + " suspend"
        : "return the finished result, a CompletableFuture, a Mono or a Flux, or a Kotlin Flow,"
            + " or put @Locked on a method that the work calls";
  }

  private static ResultKind classify(Method method, String methodName) {
    Class<?> type = method.getReturnType();
    if (KotlinFunctions.isSuspending(method)) {
      return SUSPEND;
    }
    if (CompletionStage.class.isAssignableFrom(type)) {
      if (!type.isAssignableFrom(CompletableFuture.class)) {
        throw new LockedDeclarationException(
            methodName
                + ": return a CompletionStage or a CompletableFuture, not a "
                + type.getName());
      }
      return STAGE;
    }
    if (Future.class.isAssignableFrom(type)) {
      if (AnnotatedElementUtils.hasAnnotation(method, Async.class)) {
        return STAGE;
      }
      throw new LockedDeclarationException(
          methodName
              + ": a "
              + type.getSimpleName()
              + " has no completion callback that Holdfast can use; return a CompletableFuture");
    }
    return switch (type.getName()) {
      case "reactor.core.publisher.Mono" -> MONO;
      case "reactor.core.publisher.Flux" -> FLUX;
      case "kotlinx.coroutines.flow.Flow" -> FLOW;
      default -> VALUE;
    };
  }
}
