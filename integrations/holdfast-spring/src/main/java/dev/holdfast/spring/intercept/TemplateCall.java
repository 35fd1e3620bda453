package dev.holdfast.spring.intercept;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.FencedMethod.Body;
import dev.holdfast.spring.support.Caller;
import java.lang.reflect.Method;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/**
 * Presents one call of {@code HoldfastTemplate} to the interceptor as that of an annotated method.
 * The template sets the options. Confined to the caller's thread. This class loads without
 * spring-tx.
 */
public final class TemplateCall implements MethodInvocation {
  private static final Method RUN = ClassUtils.getMethod(Body.class, "run");

  public Optional<Duration> waitFor = Optional.empty();
  public Optional<Duration> lease = Optional.empty();
  public Optional<Duration> atLeast = Optional.empty();
  public int permits;
  public Locked.Mode mode = Locked.Mode.EXCLUSIVE;
  public boolean fair;
  public Locked.OnLost onLost = Locked.OnLost.REPORT;
  public Locked.Release release = Locked.Release.DEFAULT;
  public boolean refreshEntities = true;
  public boolean fenced;
  public @Nullable LockClient client;
  public @Nullable TransactionTemplate transaction;

  private final @Nullable LockedInterceptor interceptor;
  private final List<String> names;
  private Body work = () -> null;
  private boolean ran;

  /** Without an interceptor, Holdfast is disabled, and unfenced work runs without a lock. */
  public TemplateCall(@Nullable LockedInterceptor interceptor, List<String> names) {
    this.interceptor = interceptor;
    this.names = names;
  }

  /** Runs the work, or else {@code ifBusy} if there is one. Their exceptions pass unchanged. */
  @SuppressWarnings({"unchecked", "NullAway", "TypeParameterUnusedInFormals"}) // Both return a T.
  public <T extends @Nullable Object, E extends Throwable> T execute(
      Body work, @Nullable Body ifBusy) throws E {
    this.work = work;
    if (interceptor == null && fenced) {
      throw new LockedDeclarationException("A call cannot be fenced: Holdfast is disabled");
    }
    try {
      Object result =
          interceptor == null
              ? proceed()
              : interceptor.invoke(this, describe(interceptor.methods, ifBusy != null), names);
      return (T) (ran || ifBusy == null ? result : ifBusy.run());
    } catch (Throwable failure) {
      throw (E) failure;
    }
  }

  private LockedMethod describe(LockedMethods methods, boolean skipIfBusy) {
    Caller caller = Caller.ofTemplate().orElseGet(() -> new Caller(TemplateCall.class, "execute"));
    String place = caller.place();
    LockedMethod.rejectWithPermits(permits > 0 && names.size() > 1, "names", place);
    // Like MANDATORY, unknown work may begin no transaction, and may join a completed one.
    int propagation =
        transaction == null
            ? TransactionDefinition.PROPAGATION_MANDATORY
            : transaction.getPropagationBehavior();
    boolean suspends =
        propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
            || propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
    return new LockedMethod(
        place,
        List.of(),
        permits,
        waitFor,
        lease,
        atLeast,
        mode,
        fair,
        skipIfBusy,
        /* scheduled= */ false,
        suspends,
        transaction == null,
        release,
        refreshEntities,
        onLost,
        null,
        -1,
        ResultKind.VALUE,
        "",
        fenced ? methods.fencedTemplateCall(caller, propagation) : null,
        methods.reporter());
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
