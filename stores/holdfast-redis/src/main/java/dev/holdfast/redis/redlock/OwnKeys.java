package dev.holdfast.redis.redlock;

import dev.holdfast.redis.connection.Link;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Serial;
import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * What one round has set on the nodes, or may have: its value, where, and with which number.
 *
 * <p>A key that a node has lost is restored after a successful renewal. The command may arrive
 * after another holder has come and gone, so the restored key counts towards a quorum only once a
 * later extension has succeeded without it.
 *
 * <p>Confined to the serial of its claim.
 */
final class OwnKeys {

  /** Time for the losers of a split vote to release their keys. */
  private static final Duration SPREAD_DELAY = Duration.ofMillis(200);

  private final RedlockParts parts;
  private final Serial serial;
  private final String lockName;
  private final Term term;
  private final Cleanup cleanup;
  private final Round round;
  private final SerialTimer spread;
  private final BitSet touched = new BitSet();
  private final BitSet unverified = new BitSet();
  // At most one restoration per node is in flight, so none can arrive after its verification.
  private final BitSet restoring = new BitSet();
  private KeyCommands commands;
  // Has the last minimum hold that succeeded. No other may outlast the release.
  private KeyCommands confirmed;
  private boolean released;

  /**
   * Takes over the keys of a round that has ended.
   *
   * @param term learns for how long the keys are set
   */
  OwnKeys(
      RedlockParts parts, Serial serial, String lockName, Term term, Cleanup cleanup, Round over) {
    this.parts = parts;
    this.serial = serial;
    this.lockName = lockName;
    this.term = term;
    this.cleanup = cleanup;
    this.round = over;
    this.commands = new KeyCommands(parts, parts.key(lockName), over, term.ttlMillis());
    this.confirmed = commands;
    this.spread = new SerialTimer(parts, serial);
    parts.nodes().forEach(node -> touched.set(node.index(), over.mayHold(node.index())));
  }

  String value() {
    return round.value();
  }

  /** The number of the lease, if the round has won. */
  long number() {
    return round.number();
  }

  /** Sets the expiry of the keys; if a quorum still had them, restores those that are missing. */
  void extend(Consumer<Extension.Result> end) {
    extend(end, this::restore);
  }

  private void extend(Consumer<Extension.Result> end, BiConsumer<Node, Link> restore) {
    long millis = term.nextMillis();
    long startNanos = parts.now();
    new Extension(
            parts,
            serial,
            lockName,
            unverified::get,
            restore,
            result -> {
              if (result instanceof Extension.Result.Extended) {
                term.setLater(startNanos, millis);
              }
              end.accept(result);
            })
        .begin(commands, millis);
  }

  /** Replaces the minimum hold, by an extension that carries it. */
  void holdAtLeast(Duration minimum, Consumer<Extension.Result> end) {
    KeyCommands proposed = commands.holding(minimum, term.ttlMillis());
    commands = proposed;
    if (minimum.isZero()) {
      // If this rollback fails, the release completes it.
      confirmed = proposed;
    }
    if (!live()) {
      end.accept(new Extension.Result.Lost());
      return;
    }
    extend(
        result -> {
          if (!released
              && result instanceof Extension.Result.Extended
              && proposed.edition() > confirmed.edition()) {
            confirmed = proposed;
          }
          end.accept(released ? new Extension.Result.Lost() : result);
        });
  }

  /** Adds the nodes that rivals had, so that a bare majority does not last until a renewal. */
  void spreadSoon() {
    if (parts.nodes().size() > parts.quorum()) {
      spread.set(
          SPREAD_DELAY,
          () -> {
            if (round.contested() && live()) {
              // The next renewal reports a loss.
              extend(result -> {});
            }
          });
    }
  }

  private boolean live() {
    return !released && term.valid() && !term.boundReached();
  }

  private void restore(Node node, Link link) {
    int index = node.index();
    if (!live() || restoring.get(index)) {
      return;
    }
    touched.set(index);
    unverified.set(index);
    restoring.set(index);
    node.track(commands.extend(link, term.nextMillis(), /* restore= */ true))
        .whenComplete((answer, failure) -> serial.run(() -> verify(index, failure == null)));
  }

  /** If this fails, the next successful renewal starts over. */
  private void verify(int index, boolean answered) {
    if (released) {
      // The release may have overtaken the restoration.
      var unused = cleanup.free(parts.nodes().get(index), round, commands::release);
    }
    if (!answered || !live()) {
      restoring.clear(index);
      return;
    }
    extend(
        result -> {
          restoring.clear(index);
          if (result instanceof Extension.Result.Extended) {
            unverified.clear(index);
          }
        },
        (node, link) -> {});
  }

  /** Frees all, and waits for nothing. */
  void drop() {
    released = true;
    for (Node node : parts.nodes()) {
      if (touched.get(node.index())) {
        var unused = cleanup.free(node, round, commands::release);
      }
    }
  }

  /** Frees all; completes as {@link Freeing} does. */
  CompletableFuture<ReleaseAnswer> free() {
    released = true;
    spread.cancel();
    commands = commands.revertedTo(confirmed);
    return new Freeing(parts, serial, lockName, unverified::get)
        .begin(touched, node -> cleanup.free(node, round, commands::release));
  }
}
