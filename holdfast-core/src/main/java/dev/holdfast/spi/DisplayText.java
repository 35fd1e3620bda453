package dev.holdfast.spi;

import dev.holdfast.LockView.Party;
import java.util.regex.Pattern;

/**
 * Escapes application text so that it cannot be mistaken for the suffix that {@link
 * dev.holdfast.LockView.Holder#withMinimumHold} appends to a note.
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
   * Escapes every text of a party.
   *
   * @param party a party as it is stored
   * @return the party to show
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
