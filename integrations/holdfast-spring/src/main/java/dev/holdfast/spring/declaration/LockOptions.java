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
    public Optional<Duration> waitFor = Optional.empty();
    private Optional<Duration> lease = Optional.empty();
    private boolean hardLimit;
    public Optional<Duration> atLeast = Optional.empty();
    public int permits;
    public Mode mode = Mode.EXCLUSIVE;
    public boolean fair;
    public boolean skipIfBusy;
    public OnLost onLost = OnLost.REPORT;
    public Release release = Release.DEFAULT;
    public boolean refreshEntities = true;
    public boolean fenced;

    public void lease(Optional<Duration> value, boolean atMost) {
      lease = value;
      hardLimit = atMost;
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
