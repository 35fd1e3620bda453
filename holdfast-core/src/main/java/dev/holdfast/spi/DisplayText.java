package dev.holdfast.spi;

import dev.holdfast.LockView.Party;
import java.util.regex.Pattern;

/**
 * Keeps an application's text from imitating the suffix that {@link
 * dev.holdfast.LockView.Holder#withMinimumHold} appends to a note.
 *
 * <p>{@link Request} and {@link StoreContext} escape their texts. A store escapes what it reads,
 * because other clients may not.
 */
public final class DisplayText {

  // Matches anywhere, and control characters as spaces: a store may truncate a text or replace
  // them.
  private static final Pattern SUFFIX =
      Pattern.compile(
          "\\[((?:holder gone, )?minimum hold until )(?:([^\\[\\]]*)])?"
              .replace(" ", "[ \\p{Cc}]"));

  private DisplayText() {}

  /**
   * Replaces the brackets of an imitation with parentheses.
   *
   * @param text a note, or the name of a client, host or thread
   * @return a text of the same length, which escaping again does not change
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
