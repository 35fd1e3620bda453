package dev.holdfast.spring.template;

import dev.holdfast.LockClient;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.support.Work;
import java.lang.reflect.Method;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/**
 * Presents one call of {@code HoldfastTemplate} to the interceptor as that of an annotated method.
 * The template sets the options. Confined to the caller's thread. This class loads without
 * spring-tx.
 */
public final class TemplateCall implements MethodInvocation {
  private static final Method RUN = ClassUtils.getMethod(Work.class, "run");

  private final Locking locking;
  final List<String> names;
  public final LockOptions.Builder options = new LockOptions.Builder();
  public @Nullable LockClient client;
  public @Nullable TransactionTemplate transaction;
  private Work work = () -> null;
  private boolean ran;

  public TemplateCall(Locking locking, List<String> names) {
    this.locking = locking;
    this.names = names;
  }

  /** Runs the work, or else {@code ifBusy} if there is one. Their exceptions pass unchanged. */
  @SuppressWarnings({"unchecked", "NullAway", "TypeParameterUnusedInFormals"}) // Both return a T.
  public <T extends @Nullable Object, E extends Throwable> T execute(
      Work work, @Nullable Work ifBusy) throws E {
    this.work = work;
    options.skipIfBusy = ifBusy != null;
    try {
      Object result = locking.run(this);
      return (T) (ran || ifBusy == null ? result : ifBusy.run());
    } catch (Throwable failure) {
      throw (E) failure;
    }
  }

  /** That of the work's own transaction; null if the call declares none. */
  @Nullable Integer propagation() {
    return transaction == null ? null : transaction.getPropagationBehavior();
  }

  @Override
  public @Nullable Object proceed() throws Throwable {
    ran = true;
    if (transaction == null) {
      return work.run();
    }
    try {
      return transaction.execute(status -> runUnchecked());
    } catch (CheckedFailure failure) {
      throw failure.getUndeclaredThrowable();
    }
  }

  private @Nullable Object runUnchecked() {
    try {
      return work.run();
    } catch (RuntimeException | Error unchecked) {
      throw unchecked;
    } catch (Throwable checked) {
      throw new CheckedFailure(checked);
    }
  }

  @SuppressWarnings("serial") // It only crosses TransactionTemplate.
  private static final class CheckedFailure extends UndeclaredThrowableException {
    CheckedFailure(Throwable cause) {
      super(cause);
    }
  }

  @Override
  public Method getMethod() {
    return RUN;
  }

  @Override
  public Method getStaticPart() {
    return RUN;
  }

  @Override
  public Object[] getArguments() {
    return new Object[0];
  }

  @Override
  public Object getThis() {
    return work;
  }
}
