package dev.holdfast.engine.partition;

import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.DurationText;
import dev.holdfast.store.codec.MemberNote;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lists this member as failing for a while, so that the others take its share. Only running the
 * workers again shows whether the fault is over, so the time doubles while it recurs. Confined to
 * the loop.
 */
final class Suspension {

  private static final long NANOS_MIN = TimeUnit.SECONDS.toNanos(30);
  private static final long NANOS_MAX = TimeUnit.MINUTES.toNanos(4);

  private final MemberContext context;
  private final TimerSlot timer;

  private @Nullable MemberEntry entry;
  private long lengthNanos;
  private long endNanos;

  Suspension(MemberContext context) {
    this.context = context;
    this.timer = context.newTimer();
  }

  /** Does nothing during a suspension. */
  void begin() {
    if (entry != null) {
      return;
    }
    long nowNanos = context.nanos();
    boolean recurs = lengthNanos > 0 && nowNanos - endNanos < NANOS_MAX;
    lengthNanos = recurs ? Math.min(NANOS_MAX, 2 * lengthNanos) : NANOS_MIN;
    endNanos = nowNanos + lengthNanos;
    context.warn(
        "all workers of this member keep failing, so it offers its share to the others for "
            + DurationText.of(Duration.ofNanos(lengthNanos)),
        null);
    entry = new MemberEntry(context, MemberNote.Kind.FAILING);
    entry.add(lease -> {}, failure -> end());
    timer.schedule(this::end, lengthNanos);
  }

  void end() {
    if (entry != null) {
      var _ = entry.remove();
      entry = null;
    }
  }

  void close() {
    timer.close();
    end();
  }
}
