package dev.holdfast.spring.declaration;

import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.Locked.Release;
import java.time.Duration;
import java.util.Optional;

/**
 * The options that the annotation and the template share. {@link LockedMethod} validates them.
 *
 * @param waitFor empty for the default
 * @param lease empty for a lease that is renewed
 * @param hardLimit whether that time is {@code atMost}, which no transaction extends
 * @param permits 0 for a lock
 */
public record LockOptions(
    Optional<Duration> waitFor,
    Optional<Duration> lease,
    boolean hardLimit,
    Optional<Duration> atLeast,
    int permits,
    Mode mode,
    boolean fair,
    boolean skipIfBusy,
    OnLost onLost,
    Release release,
    boolean refreshEntities,
    boolean fenced) {

  /** Begins with the defaults. Confined to one thread. */
  public static final class Builder {
    private Optional<Duration> waitFor = Optional.empty();
    private Optional<Duration> lease = Optional.empty();
    private boolean hardLimit;
    private Optional<Duration> atLeast = Optional.empty();
    private int permits;
    private Mode mode = Mode.EXCLUSIVE;
    private boolean fair;
    private boolean skipIfBusy;
    private OnLost onLost = OnLost.REPORT;
    private Release release = Release.DEFAULT;
    private boolean refreshEntities = true;
    private boolean fenced;

    public void waitFor(Optional<Duration> value) {
      waitFor = value;
    }

    public void lease(Optional<Duration> value) {
      lease = value;
      hardLimit = false;
    }

    public void atMost(Optional<Duration> value) {
      lease = value;
      hardLimit = value.isPresent();
    }

    public void atLeast(Optional<Duration> value) {
      atLeast = value;
    }

    public void permits(int value) {
      permits = value;
    }

    public void mode(Mode value) {
      mode = value;
    }

    public void fair(boolean value) {
      fair = value;
    }

    public void skipIfBusy(boolean value) {
      skipIfBusy = value;
    }

    public void onLost(OnLost value) {
      onLost = value;
    }

    public void release(Release value) {
      release = value;
    }

    public void refreshEntities(boolean value) {
      refreshEntities = value;
    }

    public void fenced(boolean value) {
      fenced = value;
    }

    public LockOptions build() {
      return new LockOptions(
          waitFor,
          lease,
          hardLimit,
          atLeast,
          permits,
          mode,
          fair,
          skipIfBusy,
          onLost,
          release,
          refreshEntities,
          fenced);
    }
  }
}
