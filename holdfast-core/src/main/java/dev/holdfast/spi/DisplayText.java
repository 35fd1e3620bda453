package dev.holdfast.spi;

import dev.holdfast.LockView.Party;
import java.util.regex.Pattern;

/**
 * Escapes notes and names that an application supplies. {@link
 * dev.holdfast.LockView.Holder#withMinimumHold} appends {@code [minimum hold until ...]} to a
 * holder's note to show that the lock stays held until then, even after release. Escaping keeps
 * other text from being parsed as that suffix.
 *
 * <p>{@link Request} and {@link StoreContext} escape their strings. A store must also escape the
 * strings that it reads, because other clients may have written them unescaped.
 */
public final class DisplayText {

  // Matches anywhere in the text, and accepts control characters in place of spaces, because a
  // store may truncate the text or turn those characters into spaces.
  private static final Pattern SUFFIX =
      Pattern.compile(
          "\\[((?:holder gone, )?minimum hold until )(?:([^\\[\\]]*)])?"
              .replace(" ", "[ \\p{Cc}]"));

  private DisplayText() {}

  /**
   * Replaces the brackets of any text that resembles the suffix with parentheses.
   *
   * @param text a note, or the name of a client, host or thread
   * @return the escaped text, which has the same length; escaping is idempotent
   */
  public static String escape(String text) {
    return text.indexOf('[') < 0
        ? text
        : SUFFIX.matcher(text).replaceAll(match -> match.group(2) == null ? "($1" : "($1$2)");
  }

  /**
   * Escapes every string of a {@link Party}, which identifies a holder or waiter.
   *
   * @param party the identity as it is stored
   * @return the identity to display
   */
  public static Party escape(Party party) {
    return new Party(
        escape(party.client()),
        escape(party.host()),
        party.pid(),
        escape(party.thread()),
        escape(party.note()));
  }
}
