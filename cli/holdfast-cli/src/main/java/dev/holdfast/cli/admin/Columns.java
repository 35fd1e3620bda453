package dev.holdfast.cli.admin;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/** Aligns and truncates printable text by the terminal cells that it occupies. */
final class Columns {

  private static final String GAP = "  ";

  /**
   * The code points that occupy two terminal cells: East Asian Width W and F in Unicode 14, a
   * property that Java does not expose. Ranges are merged across unassigned code points.
   */
  private static final String WIDE_RANGES =
      """
      1100-115F 231A-231B 2329-232A 23E9-23EC 23F0 23F3 25FD-25FE 2614-2615 2648-2653 267F 2693
      26A1 26AA-26AB 26BD-26BE 26C4-26C5 26CE 26D4 26EA 26F2-26F3 26F5 26FA 26FD 2705 270A-270B
      2728 274C 274E 2753-2755 2757 2795-2797 27B0 27BF 2B1B-2B1C 2B50 2B55 2E80-303E 3041-3247
      3250-4DBF 4E00-A4C6 A960-A97C AC00-D7A3 F900-FAD9 FE10-FE19 FE30-FE6B FF01-FF60 FFE0-FFE6
      16FE0-1B2FB 1F004 1F0CF 1F18E 1F191-1F19A 1F200-1F320 1F32D-1F335 1F337-1F37C 1F37E-1F393
      1F3A0-1F3CA 1F3CF-1F3D3 1F3E0-1F3F0 1F3F4 1F3F8-1F43E 1F440 1F442-1F4FC 1F4FF-1F53D
      1F54B-1F54E 1F550-1F567 1F57A 1F595-1F596 1F5A4 1F5FB-1F64F 1F680-1F6C5 1F6CC 1F6D0-1F6D2
      1F6D5-1F6DF 1F6EB-1F6EC 1F6F4-1F6FC 1F7E0-1F7F0 1F90C-1F93A 1F93C-1F945 1F947-1F9FF
      1FA70-1FAFF 20000-3FFFD
      """;

  private static final Pattern WIDE =
      Pattern.compile("[" + WIDE_RANGES.replaceAll("(\\w+)\\s*", "\\\\x{$1}") + "]");

  /**
   * Characters without width: combining marks, and the vowels and final consonants of decomposed
   * Hangul.
   */
  private static final Pattern ZERO_WIDTH =
      Pattern.compile("[\\p{Mn}\\p{Me}\\x{1160}-\\x{11FF}\\x{D7B0}-\\x{D7FF}]");

  private Columns() {}

  static int width(String text) {
    return text.codePoints().map(Columns::width).sum();
  }

  private static int width(int codePoint) {
    if (codePoint < 0x80) {
      return 1;
    }
    String character = Character.toString(codePoint);
    if (ZERO_WIDTH.matcher(character).matches()) {
      return 0;
    }
    return WIDE.matcher(character).matches() ? 2 : 1;
  }

  /** Truncates the text to the given width. Truncated text ends in {@code ~}. */
  static String truncate(String text, int maxWidth) {
    if (width(text) <= maxWidth) {
      return text;
    }
    int end = 0;
    for (int used = 0; (used += width(text.codePointAt(end))) < maxWidth; ) {
      end = text.offsetByCodePoints(end, 1);
    }
    return text.substring(0, end) + "~";
  }

  /** Formats each row as a line with aligned columns. All rows must have the same length. */
  static List<String> align(List<List<String>> rows) {
    int[] widths = new int[rows.get(0).size() - 1];
    for (List<String> row : rows) {
      Arrays.setAll(widths, i -> Math.max(widths[i], width(row.get(i))));
    }
    return rows.stream().map(row -> pad(row, widths)).toList();
  }

  private static String pad(List<String> row, int[] widths) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < widths.length; i++) {
      line.append(row.get(i)).append(" ".repeat(widths[i] - width(row.get(i)))).append(GAP);
    }
    return line.append(row.get(widths.length)).toString();
  }
}
