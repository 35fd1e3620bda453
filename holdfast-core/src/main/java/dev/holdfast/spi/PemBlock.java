package dev.holdfast.spi;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The text between a BEGIN and an END line. Not a record, which would print a private key. */
final class PemBlock {
  /** Starts a line, or follows an END line without a line break, or starts a pasted value. */
  private static final Pattern BEGIN =
      Pattern.compile(
          "(?m)(?:^|(?<=-----)|[\"'=:])[^\\p{Graph}\\n]*+-----BEGIN ([A-Z0-9 #.]{1,40})-----");

  /** Comment lines, and the zero bytes that UTF-16 adds to ASCII. */
  private static final Pattern IGNORED = Pattern.compile("(?m)^[^\\p{Graph}\\n]*+#.*|\\x00");

  /** Header lines such as {@code Proc-Type: 4}, and every kind of blank. */
  private static final Pattern NOT_DATA = Pattern.compile("(?m)^\\h*+[\\w-]++:.*|[\\s\\h\\p{Cf}]");

  /** The object identifiers serverAuth and anyExtendedKeyUsage. */
  private static final Set<String> SERVER_PURPOSES = Set.of("2b06010505070301", "551d2500");

  private final String label;
  private final int line;
  private final String body;
  private final boolean complete;

  private PemBlock(String label, int line, String body, boolean complete) {
    this.label = label;
    this.line = line;
    this.body = body;
    this.complete = complete;
  }

  /** Finds the blocks of a file, and ignores the text around them. */
  static List<PemBlock> findAll(byte[] file) {
    String text = IGNORED.matcher(new String(file, StandardCharsets.UTF_8)).replaceAll("");
    List<PemBlock> blocks = new ArrayList<>();
    Matcher begin = BEGIN.matcher(text);
    int line = 1;
    for (int counted = 0; begin.find(); counted = begin.start()) {
      line += (int) text.substring(counted, begin.start()).chars().filter(c -> c == '\n').count();
      int end = text.indexOf("---", begin.end());
      String body = text.substring(begin.end(), end < 0 ? text.length() : end);
      blocks.add(new PemBlock(begin.group(1), line, body, text.startsWith("-----END", end)));
    }
    return blocks;
  }

  String label() {
    return label;
  }

  int line() {
    return line;
  }

  boolean isComplete() {
    return complete;
  }

  boolean hasCertificates() {
    return label.matches(".*CERTIFICATE( CHAIN)?|PKCS ?#?7.*|CMS");
  }

  boolean isPrivateKey() {
    return label.endsWith("PRIVATE KEY");
  }

  boolean isEncrypted() {
    return label.startsWith("ENCRYPTED") || body.contains(",ENCRYPTED");
  }

  /** Throws {@link IllegalArgumentException} if the body is not Base64. */
  byte[] decode() {
    return Base64.getDecoder().decode(NOT_DATA.matcher(body).replaceAll(""));
  }

  /** Applies the trusted and rejected purposes that OpenSSL appends to a TRUSTED CERTIFICATE. */
  boolean mayIssueForServers() {
    return Der.parse(decode()).stream()
        .skip(1)
        .flatMap(settings -> settings.children().stream())
        .allMatch(purposes ->
            switch (purposes.tag()) {
              case Der.SEQUENCE -> includesServers(purposes);
              case Der.CONTEXT_0 -> !includesServers(purposes);
              default -> true;
            });
  }

  private static boolean includesServers(Der purposes) {
    return purposes.children().stream()
        .anyMatch(oid -> SERVER_PURPOSES.contains(HexFormat.of().formatHex(oid.content())));
  }
}
