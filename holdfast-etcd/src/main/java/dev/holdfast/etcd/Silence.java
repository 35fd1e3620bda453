package dev.holdfast.etcd;

import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.wire.Found;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.spi.Serial;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;

/**
 * Finds out when a watch tells nothing although something has happened: from time to time, while
 * nothing is heard, it asks whether those who hold are still there. If one is not, all is read
 * anew.
 *
 * <p>All state is touched by tasks of the queue's serial only.
 */
final class Silence {

  /** So long nothing may be heard; up to twice that, so that not all clients ask at once. */
  private static final long LIMIT_NANOS = Duration.ofSeconds(5).toNanos();

  private static final int ASKED_MAX = 100;

  private final Parts parts;
  private final Serial serial;
  private final Mirror mirror;
  private final BooleanSupplier awaited;
  private final Runnable readAnew;
  private final Random random = new Random();
  private boolean expects;

  /**
   * Expects nothing yet.
   *
   * @param awaited whether somebody waits for what the mirror tells
   * @param readAnew has the mirror begin anew
   */
  Silence(Parts parts, Serial serial, Mirror mirror, BooleanSupplier awaited, Runnable readAnew) {
    this.parts = parts;
    this.serial = serial;
    this.mirror = mirror;
    this.awaited = awaited;
    this.readAnew = readAnew;
  }

  /** Looks later, and again as long as somebody waits. */
  void expect() {
    if (expects) {
      return;
    }
    expects = true;
    long heard = mirror.revision();
    long nanos = LIMIT_NANOS + (long) (random.nextDouble() * LIMIT_NANOS);
    var unused =
        parts.context.scheduler().schedule(() -> serial.run(() -> lookAfter(heard)), nanos);
  }

  private void lookAfter(long heard) {
    expects = false;
    if (!awaited.getAsBoolean()) {
      return;
    }
    expect();
    List<Entry> holders = mirror.front().holders();
    if (mirror.revision() != heard || holders.isEmpty()) {
      return;
    }
    List<Entry> asked = holders.subList(0, Math.min(holders.size(), ASKED_MAX));
    List<Op> looks = asked.stream().map(entry -> Op.look(entry.key())).toList();
    parts
        .calls()
        .readEach(looks, parts.calls().deadline())
        .thenAccept(answer -> serial.run(() -> compare(asked, answer)))
        // The next look comes.
        .exceptionally(failure -> null);
  }

  private void compare(List<Entry> asked, List<Found> answer) {
    for (int i = 0; i < asked.size(); i++) {
      Entry entry = asked.get(i);
      boolean there = answer.get(i).isCreatedAt(entry.createRevision());
      if (!there && mirror.has(entry.key(), entry.createRevision())) {
        readAnew.run();
        return;
      }
    }
  }
}
