package dev.holdfast.jdbc.connection;

import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.store.support.StoreOptions;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A validated address. The options that Holdfast does not define belong to the JDBC driver.
 * Immutable; {@code toString} omits the secrets.
 */
public final class JdbcOptions extends StoreOptions {

  /** The scheme of an address whose connections come from a {@code DataSource}. */
  public static final String DATA_SOURCE_SCHEME = "jdbc";

  private static final List<String> SUPPORTED =
      List.of(
          "ttl",
          "timeout",
          "connectTimeout",
          "prefix",
          "createTables",
          "listen",
          "listenUrl",
          "longestTtl");
  private static final Duration DEFAULT_LONGEST_TTL = Duration.ofSeconds(30);

  private final StoreAddress address;
  private final TableNames names;
  private final boolean createTables;
  private final boolean listen;
  private final Duration longestTtl;
  private final Optional<JdbcOptions> listenAddress;

  /**
   * Validates an address.
   *
   * @throws IllegalArgumentException if it is invalid; the message has no secrets
   */
  public JdbcOptions(StoreAddress address) {
    super(withoutDriverOptions(address), false, "the SQL store", SUPPORTED);
    this.address = address;
    require(
        !address.options().containsKey("minReplicas"),
        "minReplicas applies only to Redis; configure synchronous replication in the database");
    names = options.text("prefix").map(TableNames::new).orElse(TableNames.DEFAULT);
    createTables = flag("createTables", false);
    listen = flag("listen", true);
    longestTtl =
        options
            .text("longestTtl")
            .map(text -> DurationText.parse("longestTtl", text, Duration.ZERO, Duration.ofHours(1)))
            .orElse(DEFAULT_LONGEST_TTL);
    listenAddress = options.text("listenUrl").map(url -> listenAddress(url, address));
    require(
        listenAddress.map(JdbcOptions::isPostgres).orElse(true),
        "listenUrl must be a postgresql:// address");
  }

  /** The address's TLS options also cover its notifications, unless the URL overrides them. */
  private static JdbcOptions listenAddress(String url, StoreAddress main) {
    StoreAddress own = StoreAddress.parse(url);
    List<String> overridden = own.options().keySet().stream().map(DriverOptions::key).toList();
    Map<String, String> inherited = new LinkedHashMap<>(main.options());
    inherited
        .keySet()
        .removeIf(name ->
            !DriverOptions.protectsConnection(name)
                || overridden.contains(DriverOptions.key(name)));
    return new JdbcOptions(own.with(inherited));
  }

  private static StoreAddress withoutDriverOptions(StoreAddress address) {
    Map<String, String> own = new LinkedHashMap<>(address.options());
    if (!address.scheme().equals(DATA_SOURCE_SCHEME)) {
      own.entrySet().removeIf(JdbcOptions::isDriverOption);
    }
    return new StoreAddress(
        address.scheme(), address.user(), address.password(), address.hosts(), address.path(), own);
  }

  /**
   * The drivers also have a {@code connectTimeout} option. A value without a unit is the driver's.
   */
  private static boolean isDriverOption(Map.Entry<String, String> option) {
    return !SUPPORTED.contains(option.getKey())
        || (option.getKey().equals("connectTimeout") && option.getValue().matches("[0-9]+"));
  }

  private boolean flag(String name, boolean defaultValue) {
    String value = options.text(name).orElse(Boolean.toString(defaultValue));
    return switch (value.strip().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on", "1" -> true;
      case "false", "no", "off", "0" -> false;
      default ->
          throw new IllegalArgumentException("The option " + name + " must be true or false");
    };
  }

  @Override
  public List<Endpoint> endpoints() {
    return usesDataSource() ? List.of() : address.endpoints(isPostgres() ? 5432 : 3306);
  }

  public boolean usesDataSource() {
    return address.scheme().equals(DATA_SOURCE_SCHEME);
  }

  /** The store's name at the start of a message. */
  public String description() {
    if (usesDataSource()) {
      return "The database of the DataSource";
    }
    return (isPostgres() ? "PostgreSQL" : isMysql() ? "MySQL" : "MariaDB") + " at " + hosts();
  }

  public TableNames names() {
    return names;
  }

  public boolean createTables() {
    return createTables;
  }

  /** Whether to receive PostgreSQL's notifications instead of polling. */
  public boolean listen() {
    return listen;
  }

  /** The session TTL that the pause after a promotion allows for at least; zero for no pause. */
  public Duration longestTtl() {
    return longestTtl;
  }

  /** The address for notifications, if it differs from the main one. */
  Optional<JdbcOptions> listenAddress() {
    return listenAddress;
  }

  boolean isPostgres() {
    return address.scheme().startsWith("postgres");
  }

  boolean isMysql() {
    return address.scheme().equals("mysql");
  }

  String database() {
    return address.path();
  }

  /** The driver's options, as written. Never log the values. */
  Map<String, String> driverOptions() {
    Map<String, String> all = new LinkedHashMap<>(address.options());
    all.entrySet().removeIf(option -> !isDriverOption(option));
    if (keepsDriversTlsDefault()) {
      all.remove("sslMode");
    }
    return all;
  }

  /** Whether this was a URL of MariaDB's driver; see {@link StoreAddress#parse}. */
  boolean keepsDriversTlsDefault() {
    return address.scheme().equals("mariadb") && "".equals(address.options().get("sslMode"));
  }

  /** Formats an address of the same hosts, without a login. */
  String addressOf(String database, Map<String, String> options) {
    return new StoreAddress(
            address.scheme(), "", Optional.empty(), address.hosts(), database, options)
        .withSecrets();
  }

  String optionName(String name) {
    return AddressOptions.optionName(address, name);
  }
}
