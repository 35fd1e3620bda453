package dev.holdfast.spi;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses one store address, {@code scheme://user:password@hosts/path?options}. An unescaped
 * password can spill into any other part, so errors give positions instead of quoting the text.
 * Stray characters are quotes and invisible characters that were pasted by mistake.
 */
final class AddressParser {

  private static final Pattern SCHEME = Pattern.compile("([A-Za-z][A-Za-z0-9+.-]*):");
  private static final Pattern JDBC_PREFIX = Pattern.compile("(?i)jdbc:(?=[a-z])");
  static final String SQL_SCHEMES = "postgres(ql)?|mariadb|mysql";
  private static final String SCHEME_SUFFIXES = "s?(-sentinel|-cluster|-plain)?";
  private static final Pattern MISPLACED_PASSWORD = Pattern.compile("(?i)[?&;,/\\s]\\w*password=");
  private static final Set<String> FREE_TEXT_OPTIONS =
      Set.of("prefix", "sentinelUser", "ca", "cert", "key");

  private final String text;
  private final String scheme;
  private final boolean redis;
  private final boolean sql;

  /** Whether the address is a JDBC URL, in whose options '@' is an ordinary character. */
  private final boolean jdbc;

  private final Syntax syntax;

  /**
   * Whether to validate hosts, paths and options, as for the built-in network stores. Any other
   * store defines its own syntax.
   */
  private final boolean strict;

  private final int end;
  private final Map<String, String> options = new LinkedHashMap<>();
  private int position;

  AddressParser(String text) {
    this.text = text;
    String stripped = PastedText.strip(text);
    position = text.indexOf(stripped);
    end = position + stripped.length();
    Matcher prefix = JDBC_PREFIX.matcher(text).region(position, end);
    jdbc = prefix.lookingAt();
    position = jdbc ? prefix.end() : position;
    Matcher start = SCHEME.matcher(text).region(position, end);
    if (!start.lookingAt()) {
      rejectStrayCharacters(position, indexOfAny(":"));
      throw missingScheme();
    }
    position = start.end();
    String rawScheme = start.group(1).toLowerCase(Locale.ROOT);
    scheme =
        rawScheme.matches("valkey" + SCHEME_SUFFIXES)
            ? rawScheme.replace("valkey", "redis")
            : rawScheme;
    redis = scheme.matches("redlocks?|redis" + SCHEME_SUFFIXES);
    sql = scheme.matches(SQL_SCHEMES);
    strict = redis || sql || scheme.matches("(etcd|zookeeper)s?");
    if (jdbc && !(sql && text.startsWith("//", position))) {
      throw new IllegalArgumentException(
          "A JDBC URL must begin with jdbc:postgresql://, jdbc:mariadb:// or jdbc:mysql://; for"
              + " another form of these, use JdbcLocks.builder with a DataSource");
    }
    syntax = jdbc ? Syntax.ofJdbcUrl(scheme, text) : Syntax.HOLDFAST;
  }

  StoreAddress parse() {
    if (!skip("//") && position < indexOfAny("?")) {
      throw missingSlashes();
    }
    String[] login = parseLogin().split(":", 2);
    String hosts = parseHosts();
    String path = skip("/") ? parsePath() : "";
    if (skip("?")) {
      do {
        parseOption();
      } while (skip("&"));
    }
    if (isSentinel()) {
      path = parseSentinelMaster(path);
    } else if (jdbc) {
      path = takeDatabase(path);
      rejectFragment();
    } else if (position < end) {
      throw new IllegalArgumentException(
          "Only a Sentinel address has a '#' part; in a password or an option write '#' as %23");
    }
    if (jdbc && scheme.equals("mariadb")) {
      // The driver's default can be safer than that of mariadb://. An empty mode selects it, and
      // unlike the prefix, it survives when the address is copied or formatted.
      options.putIfAbsent("sslMode", "");
    }
    // Of the drivers, only MySQL's reads a login before the hosts.
    Syntax ofLogin = syntax == Syntax.MYSQL ? syntax : Syntax.HOLDFAST;
    Optional<String> password =
        login.length < 2 ? Optional.empty() : Optional.of(ofLogin.decode(login[1]));
    return new StoreAddress(scheme, ofLogin.decode(login[0]), password, hosts, path, options);
  }

  private String parseLogin() {
    int at = text.lastIndexOf('@', hasJdbcOptions() ? indexOfAny("?") : end);
    if (at > indexOfAny("/?#")) {
      throw new IllegalArgumentException(
          "The address has an '@' after its hosts. In a user or password write '/' as %2F, '?' as"
              + " %3F and '#' as %23; anywhere else write '@' as %40");
    }
    String login = at < 0 ? "" : consumeUpTo(at);
    skip("@");
    return login;
  }

  /** Requires a path first, because a '?' before it may be part of an unescaped password. */
  private boolean hasJdbcOptions() {
    return jdbc && indexOfAny("/") < indexOfAny("?");
  }

  private String parseHosts() {
    int from = position;
    String hosts = consumeUpTo(indexOfAny("/?#"));
    if (strict) {
      rejectStrayCharacters(from, position);
      // Validated now, so that no StoreAddress prints a misplaced password as its hosts.
      var _ = Endpoint.parseAll(hosts, 1);
    }
    return hosts;
  }

  private String parsePath() {
    int from = position;
    String path = consumeUpTo(endOfPart("?"));
    rejectMisplacedPassword(from - 1);
    if (!strict || isSentinel()) {
      return decode(path);
    }
    rejectStrayCharacters(from, position);
    return syntax.decode(path.replaceFirst("/$", ""));
  }

  private void parseOption() {
    int from = position;
    if (from == endOfPart("&")) {
      return;
    }
    String name = decode(consumeUpTo(endOfPart("=&")));
    Syntax ofOption = syntax.ofOption(name);
    boolean hasValue = skip("=");
    if (name.isEmpty()
        || (strict && !name.matches("[\\w.-]+"))
        || (!hasValue && ofOption == Syntax.HOLDFAST)) {
      rejectStrayCharacters(from, position);
      throw new IllegalArgumentException(
          "The option at position "
              + (from + 1)
              + " of the address must be name=value, as in ?ttl=10s; in a value write '&' as %26");
    }
    String value = consumeUpTo(endOfPart("&"));
    if (strict && !Secrets.isSecret(name)) {
      rejectMisplacedPassword(from);
      if (!sql && !FREE_TEXT_OPTIONS.contains(name)) {
        rejectStrayCharacters(from, position);
      }
    }
    if (position == end && name.equals("prefix") && scheme.matches("redlocks?|rediss?-plain")) {
      // Keep trailing whitespace: it is valid in these key prefixes, and dropping it would select
      // different locks.
      value += text.substring(end);
    }
    if (ofOption == Syntax.HOLDFAST) {
      put(redis && name.equals("database") ? "db" : name, decode(value));
    } else if (hasValue || syntax != Syntax.MYSQL) {
      // In every driver, the last value counts. MySQL's ignores an option without one.
      options.put(name, syntax.decode(value));
    }
  }

  /**
   * Returns the database of a JDBC URL. The driver gets the options apart from the hosts and the
   * database, and would then ignore one that replaces them.
   */
  private String takeDatabase(String path) {
    String database = path;
    for (String name : List.copyOf(options.keySet())) {
      if (syntax.namesServer(name)) {
        throw new IllegalArgumentException(
            "The option %s selects the server; write //HOST:PORT/DATABASE instead"
                .formatted(Secrets.optionName(name, options.keySet())));
      }
      if (syntax.namesDatabase(name)) {
        String named = Objects.requireNonNull(options.remove(name));
        database = named.isEmpty() ? database : named;
      }
    }
    return database;
  }

  /** What the driver would drop may be the rest of a password, or Holdfast's own options. */
  private void rejectFragment() {
    if (position < end) {
      throw new IllegalArgumentException(
          "The driver ignores everything after the '#' at position %d; write '#' as %%23"
              .formatted(position + 1));
    }
  }

  private void put(String name, String value) {
    if (options.put(name, value) != null) {
      throw new IllegalArgumentException(
          "The address repeats the option " + Secrets.optionName(name, options.keySet()));
    }
  }

  /**
   * Returns the Sentinel master name. Also accepts the URI forms of the Lettuce Redis client, which
   * put the master in the fragment or in an option, and the database in the path.
   */
  private String parseSentinelMaster(String path) {
    String master = options.remove("sentinelMasterId");
    if (skip("#")) {
      int from = position;
      String fragment = decode(consumeUpTo(indexOfAny("?&#")));
      rejectStrayCharacters(from, position);
      rejectMisplacedPassword(from);
      if (position < end) {
        throw new IllegalArgumentException("#MASTER must end the address; put options before it");
      }
      if (master != null && !master.equals(fragment)) {
        throw conflictingMasters();
      }
      master = fragment;
    }
    if (master == null) {
      return path;
    }
    if (path.matches("[0-9]+/?")) {
      String database = path.replace("/", "");
      if (!options.computeIfAbsent("db", name -> database).equals(database)) {
        throw new IllegalArgumentException(
            "The address names two databases, one in the path and one in an option");
      }
    } else if (!path.isEmpty() && !path.equals(master)) {
      throw conflictingMasters();
    }
    return master;
  }

  private boolean isSentinel() {
    return redis && scheme.endsWith("-sentinel");
  }

  private int endOfPart(String delimiters) {
    return indexOfAny(syntax.hasFragment() ? delimiters + "#" : delimiters);
  }

  /** The index of the next of these characters, or the end. */
  private int indexOfAny(String delimiters) {
    int index = position;
    while (index < end && delimiters.indexOf(text.charAt(index)) < 0) {
      index++;
    }
    return index;
  }

  private String consumeUpTo(int to) {
    String consumed = text.substring(position, to);
    position = to;
    return consumed;
  }

  private boolean skip(String expected) {
    boolean found = text.startsWith(expected, position);
    if (found) {
      position += expected.length();
    }
    return found;
  }

  private void rejectStrayCharacters(int from, int to) {
    Optional<String> stray = PastedText.describeFirstStray(text, from, to);
    if (stray.isPresent()) {
      throw new IllegalArgumentException("The address has " + stray.get() + "; remove it");
    }
  }

  /**
   * Rejects a password option that follows a wrong separator. It would otherwise become part of
   * another value, which messages may print.
   */
  private void rejectMisplacedPassword(int from) {
    Matcher misplaced = MISPLACED_PASSWORD.matcher(text).region(from, position);
    if (strict && misplaced.find()) {
      throw new IllegalArgumentException(
          "The address has a wrong separator at position "
              + (misplaced.start() + 1)
              + "; write '?' before the first option and '&' before the others");
    }
  }

  private IllegalArgumentException missingSlashes() {
    rejectStrayCharacters(position, Math.min(end, position + 2));
    if (!strict && text.indexOf('@') >= 0) {
      return missingScheme();
    }
    String port = consumeUpTo(indexOfAny("/?"));
    return new IllegalArgumentException(
        port.matches("[0-9]{1,5}") && text.indexOf('@') < 0
            ? "An address begins with a scheme: write redis://%1$s, not %1$s"
                .formatted(scheme + ":" + port)
            : "The scheme must be followed by '//': write %1$s://NAME, not %1$s:NAME"
                .formatted(scheme));
  }

  private static IllegalArgumentException missingScheme() {
    return new IllegalArgumentException(
        "An address begins with a scheme, as in redis://localhost:6379");
  }

  private static IllegalArgumentException conflictingMasters() {
    return new IllegalArgumentException(
        "The address names two masters; write one of /MASTER?db=3, /3#MASTER and"
            + " /3?sentinelMasterId=MASTER. In a password write '#' as %23");
  }

  private static String decode(String text) {
    return Syntax.HOLDFAST.decode(text);
  }
}
