package dev.holdfast.spring.intercept;

import dev.holdfast.spring.LockedDeclarationException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;

/** The kind of a method's return type, which determines when its lock is released. */
enum ResultKind {
  /** Released when the method returns. */
  VALUE,
  /** Released when the returned stage completes. */
  STAGE,
  /** Acquired for each subscription, and released when it ends. */
  MONO,
  /** Like {@link #MONO}. */
  FLUX;

  /** Runs a call of a method of this kind under its lock. */
  @Nullable Object invoke(LockedInterceptor interceptor, LockedCall call) throws Throwable {
    return switch (this) {
      case VALUE -> interceptor.invokeSync(call);
      case STAGE -> StageCalls.invoke(interceptor, call);
      case MONO -> ReactiveCalls.mono(interceptor, call);
      case FLUX -> ReactiveCalls.flux(interceptor, call);
    };
  }

  /**
   * Classifies a method.
   *
   * @throws LockedDeclarationException if the lock cannot be held until the method's work ends
   */
  static ResultKind of(Method method, String methodName) {
    Class<?> type = method.getReturnType();
    if (Arrays.stream(method.getParameterTypes())
        .anyMatch(it -> it.getName().equals("kotlin.coroutines.Continuation"))) {
      throw new LockedDeclarationException(
          methodName
              + ": @Locked does not support a suspend function, whose work continues after"
              + " it returns; call the lock's acquireAsync inside it");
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
              + " has no completion callback; return a CompletableFuture");
    }
    if (type.getName().equals("reactor.core.publisher.Mono")) {
      return MONO;
    }
    if (type.getName().equals("reactor.core.publisher.Flux")) {
      return FLUX;
    }
    if (type != Object.class
        && ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null) {
      throw new LockedDeclarationException(
          methodName + ": return a Mono or a Flux; " + type.getName() + " is not supported");
    }
    return VALUE;
  }
}
