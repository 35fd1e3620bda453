package dev.holdfast.spring.intercept;

import dev.holdfast.LockClient;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.fence.FencedMethod.Body;
import dev.holdfast.spring.support.Caller;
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
  private static final Method RUN = ClassUtils.getMethod(Body.class, "run");

  private final @Nullable LockedInterceptor interceptor;
  private final List<String> names;
  private final LockOptions.Builder builder = new LockOptions.Builder();
  private @Nullable LockClient client;
  private @Nullable TransactionTemplate transaction;
  private Body work = () -> null;
  private boolean ran;

  /** Without an interceptor, Holdfast is disabled, and unfenced work runs without a lock. */
  public TemplateCall(@Nullable LockedInterceptor interceptor, List<String> names) {
    this.interceptor = interceptor;
    this.names = names;
  }

  public LockOptions.Builder options() {
    return builder;
  }

  public void setClient(LockClient client) {
    this.client = client;
  }

  public void setTransaction(TransactionTemplate transaction) {
    this.transaction = transaction;
  }

  /** Runs the work, or else {@code ifBusy} if there is one. Their exceptions pass unchanged. */
  @SuppressWarnings({"unchecked", "NullAway", "TypeParameterUnusedInFormals"}) // Both return a T.
  public <T extends @Nullable Object, E extends Throwable> T execute(
      Body work, @Nullable Body ifBusy) throws E {
    this.work = work;
    builder.skipIfBusy(ifBusy != null);
    LockOptions options = builder.build();
    if (interceptor == null && options.fenced()) {
      throw new LockedDeclarationException("A call cannot be fenced: Holdfast is disabled");
    }
    try {
      Object result = interceptor == null ? proceed() : runLocked(interceptor, options);
      return (T) (ran || ifBusy == null ? result : ifBusy.run());
    } catch (Throwable failure) {
      throw (E) failure;
    }
  }

  private @Nullable Object runLocked(LockedInterceptor locks, LockOptions options)
      throws Throwable {
    Caller caller = Caller.ofTemplate().orElseGet(() -> new Caller(TemplateCall.class, "execute"));
    if (options.permits() > 0) {
      LockedMethod.rejectWithPermits(names.size() > 1, "names", caller.place());
    }
    Integer propagation = transaction == null ? null : transaction.getPropagationBehavior();
    LockedMethod method = locks.methods.templateCall(caller, options, propagation);
    return locks.start(locks.resolveTemplate(method, client, names), this);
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
