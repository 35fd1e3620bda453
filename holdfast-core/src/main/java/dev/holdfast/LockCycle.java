package dev.holdfast;

import dev.holdfast.LockView.Party;
import dev.holdfast.store.support.ShellWords;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Threads that wait for each other's locks, as found by {@link LockClient#cycles()}.
 *
 * @param deadlock whether every lock belongs to a blocked thread, and a later report of each client
 *     has confirmed that. Otherwise the cycle is only probable: for example, any thread may close a
 *     {@link Lease}, and a thread that pauses between attempts may be working
 * @param links the threads; each waits for the lock of the next, and the last for that of the first
 */
public record LockCycle(boolean deadlock, List<Link> links) {
  /**
   * Copies the list.
   *
   * @param deadlock whether the cycle is certain
   * @param links the threads
   */
  public LockCycle {
    links = List.copyOf(links);
  }

  /**
   * One thread of a cycle.
   *
   * @param party the client and thread, with the note of the held lock
   * @param holds the name of the lock that it has acquired
   * @param fencingToken the token of that lease
   * @param threadOwned false if it acquired a {@link Lease}, which belongs to no thread
   * @param waitsFor the name of the lock that it waits for
   */
  public record Link(
      Party party, String holds, long fencingToken, boolean threadOwned, String waitsFor) {
    @Override
    public String toString() {
      return "%s %s '%s' and waits for '%s'"
          .formatted(party, threadOwned ? "holds" : "acquired a Lease of", holds, waitsFor)
          .replaceAll("\\p{Cc}", " ");
    }
  }

  /**
   * Returns a heading for the links.
   *
   * @return for example {@code deadlock of 2 locks}
   */
  public String title() {
    return (deadlock ? "deadlock" : "probable cycle") + " of " + links.size() + " locks";
  }

  /**
   * Returns the shell command that revokes the first link's lease. That link's thread is not
   * stopped, and continues without the lock.
   *
   * @return a {@code holdfast release} command, without the store's address
   */
  public String releaseCommand() {
    Link first = links.get(0);
    return first.holds().startsWith("-")
        ? "holdfast release --token " + first.fencingToken() + " -- " + quote(first.holds())
        : "holdfast release " + quote(first.holds()) + " --token " + first.fencingToken();
  }

  private static String quote(String name) {
    if (!name.matches("[^\\p{C}\\p{Zl}\\p{Zp}]*")) {
      return "$'"
          + HexFormat.of().withPrefix("\\x").formatHex(name.getBytes(StandardCharsets.UTF_8))
          + "'";
    }
    return ShellWords.quote(name);
  }

  @Override
  public String toString() {
    return links.stream().map(Link::toString).collect(Collectors.joining("; ", title() + ": ", ""));
  }
}
