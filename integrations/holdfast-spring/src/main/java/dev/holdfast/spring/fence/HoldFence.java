package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.ThreadCalls;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Fences a thread from {@code lock} to {@code unlock}, as if a fenced method ran for that time. It
 * makes each {@link FencedLease} a call in the thread's chain.
 *
 * <p>Holds end in any order, but a chain can only grow or shrink at its end. So {@link #update}
 * rebuilds it whenever a hold, a fenced method or a transaction ends. It keeps the part that a
 * running method or an open transaction depends on. Confined to the thread.
 */
public final class HoldFence {
  private static final ThreadLocal<@Nullable HoldFence> CURRENT = new ThreadLocal<>();

  /** Keeps the thread's current call in the chain while a method or a transaction runs under it. */
  static final class Dependency {
    private @Nullable MethodCall call;

    void begin() {
      call = MethodCall.current();
      if (call != null) {
        call.dependents++;
      }
    }

    boolean covers(FencedLease fenced) {
      return fenced.findIn(call) != null;
    }

    void end() {
      if (call != null) {
        call.dependents--;
        call = null;
      }
      update();
    }
  }

  /** Oldest first. One that is unlocked stays while a {@link Dependency} needs its call. */
  private final List<FencedLease> leases = new ArrayList<>();

  private final List<BoundConnection> boundConnections = new ArrayList<>();

  private HoldFence() {}

  static boolean isActive() {
    return CURRENT.get() != null;
  }

  /** The thread's fenced leases that are not unlocked. */
  static Stream<FencedLease> locked() {
    HoldFence fence = CURRENT.get();
    return fence == null ? Stream.empty() : fence.leases.stream().filter(FencedLease::isLocked);
  }

  /** The lease's call must already be in the thread's chain. */
  static void add(FencedLease fenced) {
    HoldFence fence = CURRENT.get();
    if (fence == null) {
      fence = new HoldFence();
      CURRENT.set(fence);
    }
    fence.leases.add(fenced);
    fence.bindUnproxiedSources();
  }

  /** Ends the calls of unlocked leases that nothing depends on, and chains the others. */
  public static void update() {
    HoldFence fence = CURRENT.get();
    if (fence != null) {
      fence.rebuild();
    }
  }

  private void rebuild() {
    MethodCall base = lastNeededCall();
    MethodCall last = base;
    ExitSteps steps = new ExitSteps();
    List<Runnable> callEnds = new ArrayList<>();
    for (Iterator<FencedLease> it = leases.iterator(); it.hasNext(); ) {
      FencedLease fenced = it.next();
      if (fenced.isLocked()) {
        last = fenced.follow(last, callEnds);
      } else if (!fenced.isNeededBy(base)) {
        it.remove();
        callEnds.add(fenced::endCall);
        steps.always(fenced::afterEnd);
      }
    }
    ThreadCalls.setMethod(last);
    if (leases.isEmpty()) {
      CURRENT.remove();
      boundConnections.forEach(bound -> steps.always(bound::close));
    } else {
      bindUnproxiedSources();
    }
    // These run first, because a call's last check needs the locks of its whole chain.
    callEnds.forEach(steps::always);
    steps.run();
  }

  private static @Nullable MethodCall lastNeededCall() {
    MethodCall current = MethodCall.current();
    List<FencedCall> chain = current == null ? List.of() : current.callChain;
    for (int i = chain.size() - 1; i >= 0; i--) {
      if (chain.get(i) instanceof MethodCall call && call.dependents > 0) {
        return call;
      }
    }
    return null;
  }

  /** A fenced method that has ended may have unbound them. */
  private void bindUnproxiedSources() {
    for (DataSource source : leases.get(leases.size() - 1).setup().bypassableSources()) {
      BoundConnection bound = BoundConnection.bind(source);
      if (bound != null) {
        boundConnections.add(bound);
      }
    }
  }
}
