package dev.holdfast.spring.intercept;

import dev.holdfast.ReentrantWaitException;
import dev.holdfast.spring.held.LockedCall;
import java.util.Objects;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/** Finds the {@link CoroutineSupport}, and asks it about the calling coroutine. */
public final class Coroutines {

  private static final ClassLoader LOADER = Coroutines.class.getClassLoader();
  private static final @Nullable CoroutineSupport SUPPORT =
      ServiceLoader.load(CoroutineSupport.class, LOADER).findFirst().orElse(null);

  private Coroutines() {}

  /** Only for {@code suspend} functions and flows, whose parsing has found the library. */
  static CoroutineSupport support() {
    return Objects.requireNonNull(SUPPORT, "The service file of holdfast-kotlin is missing");
  }

  /**
   * Refuses a blocking call for a lock that the calling coroutine holds.
   *
   * <p>The call does not reenter the coroutine's locks. Sibling coroutines may share those locks,
   * and a non-suspending call cannot suspend to wait for its turn among them.
   *
   * @throws ReentrantWaitException if the call would block on a lock that its own coroutine holds
   */
  static void refuseIfHeldByCoroutine(LockedCall call) {
    if (SUPPORT == null || call.method().usesPermits()) {
      return;
    }
    for (String name : call.names()) {
      if (SUPPORT.conflicts(call.client(), name, call.method().exclusive())) {
        String message =
            "%s: the calling coroutine holds '%s' and would wait for itself; make this a suspend"
                    .formatted(call.method().methodName(), name)
                + " function, or remove one of the locks";
        throw new ReentrantWaitException(message, name, call.client().store(), null);
      }
    }
  }
}
