package dev.holdfast.redis.layout;

import dev.holdfast.LockView.Party;
import java.util.regex.Pattern;

/**
 * Formats and parses the description of a {@link Party}: the client and thread that hold, await or
 * revoke a lock. The descriptions are human-readable, and are parsed only for inspection. A client
 * is stored as {@code PID HOST NAME}; a request as its thread name and the caller's note, separated
 * by a tab.
 */
public final class ClientDescriptionCodec {

  private static final int TEXT_MAX = 1_000;
  private static final Pattern CONTROL_CHARACTERS = Pattern.compile("[\\x00-\\x1f\\x7f-\\x9f]");

  private ClientDescriptionCodec() {}

  /** Describes a client. */
  public static String ofClient(long pid, String host, String client) {
    String hostField = host.isEmpty() ? "-" : oneLine(host).replace(' ', '_');
    return pid + " " + hostField + " " + oneLine(client);
  }

  /** Describes a request. */
  public static String ofRequest(String thread, String note) {
    return oneLine(thread) + "\t" + oneLine(note);
  }

  /** Parses both descriptions. Malformed parts are left empty. */
  public static Party parse(String client, String request) {
    String[] fields = client.split(" ", 3);
    boolean wellFormed = fields.length == 3 && fields[0].matches("\\d{1,18}");
    int tab = request.indexOf('\t');
    return new Party(
        wellFormed ? fields[2] : "",
        wellFormed && !fields[1].equals("-") ? fields[1] : "",
        wellFormed ? Long.parseLong(fields[0]) : 0,
        tab < 0 ? request : request.substring(0, tab),
        tab < 0 ? "" : request.substring(tab + 1));
  }

  private static String oneLine(String text) {
    // Fast path: this runs for every request, and almost no text has control characters.
    boolean hasControls = false;
    for (int i = 0; i < text.length(); i++) {
      hasControls |= Character.isISOControl(text.charAt(i));
    }
    String line = hasControls ? CONTROL_CHARACTERS.matcher(text).replaceAll(" ") : text;
    return line.length() <= TEXT_MAX ? line : truncate(line);
  }

  /** Never splits a surrogate pair. */
  private static String truncate(String line) {
    int end = Character.isHighSurrogate(line.charAt(TEXT_MAX - 1)) ? TEXT_MAX - 1 : TEXT_MAX;
    return line.substring(0, end);
  }
}
