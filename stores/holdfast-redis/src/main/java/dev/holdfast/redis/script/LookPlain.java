package dev.holdfast.redis.script;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Calls {@code look-plain-2.lua}. */
public final class LookPlain {

  private static final Script SCRIPT = Script.LOOK_PLAIN;
  private static final Pattern WITH_HOLD = Pattern.compile("hf:[0-9]+:(hf:.*)");

  private LookPlain() {}

  /**
   * The holder of a lock on one node.
   *
   * @param millisLeft the key's remaining TTL; negative for none
   * @param number the node's last sequence number for the lock; 0 for none
   * @param value the holder's value
   * @param leaseEnded whether only the minimum hold is left
   * @param holdMillis the rest of the minimum hold; 0 for none
   */
  public record Holder(
      long millisLeft, long number, String value, boolean leaseEnded, long holdMillis) {

    /** The value that the lease was granted with, which a minimum hold wraps. */
    public String leaseValue() {
      Matcher wrapped = WITH_HOLD.matcher(value);
      return wrapped.matches() ? wrapped.group(1) : value;
    }
  }

  /** Reads the holder. A lock with a minimum hold needs a second call, for its state. */
  public static CompletionStage<Optional<Holder>> call(
      ScriptRunner runner, String key, String counter, String state) {
    return read(runner, key, counter)
        .thenCompose(
            first ->
                hasHold(first)
                    ? read(runner, key, state).thenApply(second -> hasHold(second) ? second : first)
                    : CompletableFuture.completedFuture(first));
  }

  private static boolean hasHold(Optional<Holder> found) {
    return found.isPresent() && WITH_HOLD.matcher(found.get().value()).matches();
  }

  private static CompletionStage<Optional<Holder>> read(ScriptRunner runner, String... keys) {
    return runner.run(SCRIPT, keys).thenApply(LookPlain::parse);
  }

  static Optional<Holder> parse(String line) {
    if (line.equals("free")) {
      return Optional.empty();
    }
    String[] words = Words.split(SCRIPT, line, 4);
    if (!words[0].equals("held")) {
      throw Words.unknown(SCRIPT, line);
    }
    long left = Words.number(SCRIPT, line, words[1]);
    long[] state =
        Stream.of(words[2].split(":", -1))
            .mapToLong(word -> Words.number(SCRIPT, line, word))
            .toArray();
    return Optional.of(
        state.length < 3
            ? new Holder(left, state[0], words[3], false, 0)
            : new Holder(
                left, state[0], words[3], rest(left, state[1]) == 0, rest(left, state[2])));
  }

  private static long rest(long keyMillis, long lead) {
    return lead < 0 ? 0 : Math.max(0, keyMillis - lead);
  }
}
