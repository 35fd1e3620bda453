package dev.holdfast.jdbc.connection;

import static dev.holdfast.jdbc.connection.DriverOptions.key;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * How far a connection is protected, from weakest to strongest. The drivers have several options
 * for this, and each ignores some or lets one weaken another. So they get only one mode: the
 * strongest that the address asks for.
 */
enum TlsMode {
  DISABLE("disable", "disable", "DISABLED"),
  ALLOW("allow", "disable", "PREFERRED"),
  /** MariaDB's driver lacks this mode, so {@link DriverSource} tries {@link #REQUIRE} first. */
  PREFER("prefer", "disable", "PREFERRED"),
  REQUIRE("require", "trust", "REQUIRED"),
  VERIFY_CA("verify-ca", "verify-ca", "VERIFY_CA"),
  VERIFY_FULL("verify-full", "verify-full", "VERIFY_IDENTITY");

  /** The {@linkplain DriverOptions#key keys} of the options that the mode replaces. */
  static final Set<String> OPTIONS =
      Set.of(
          "sslmode",
          "ssl",
          "tls",
          "usessl",
          "requiressl",
          "verifyservercertificate",
          "trustservercertificate",
          "disablesslhostnameverification");

  private static final Logger LOGGER = System.getLogger(TlsMode.class.getName());

  private static final Set<String> SWITCHES = Set.of("ssl", "tls", "usessl");
  private static final List<String> AUTHORITIES =
      List.of("sslrootcert", "serverSslCert", "trustStore", "trustCertificateKeyStoreUrl");
  private static final List<String> NEED_TLS =
      List.of("sslcert", "sslkey", "keyStore", "clientCertificateKeyStoreUrl", "sslfactory");

  /** Found in the keys of MariaDB's options that say how to use TLS, but not whether. */
  private static final Pattern DETAIL =
      Pattern.compile("cert|(key|trust)store|^(enabledssl|disablessl|tlssocket|keypassword)");

  private static final Set<String> TRUE = Set.of("true", "yes", "on", "1");
  private static final Set<String> FALSE = Set.of("false", "no", "off", "0");

  private final String postgresql;
  private final String mariadb;
  private final String mysql;

  TlsMode(String postgresql, String mariadb, String mysql) {
    this.postgresql = postgresql;
    this.mariadb = mariadb;
    this.mysql = mysql;
  }

  /** Returns the driver's property for this mode. */
  Map<String, String> property(Vendor vendor) {
    return switch (vendor) {
      case POSTGRESQL -> Map.of("sslmode", postgresql);
      case MARIADB -> Map.of("sslMode", mariadb);
      case MYSQL -> Map.of("sslMode", mysql);
    };
  }

  /**
   * Returns the mode that an address asks for; empty if it leaves that to its scheme's default.
   *
   * @param settings the values of the {@link #OPTIONS}, by key
   * @param others the remaining options, in the driver's spelling
   * @param driverVerifies whether the scheme's own driver defaults to {@link #VERIFY_FULL}, as
   *     MariaDB's does from 4.0
   * @param driversUrl whether the address is that driver's JDBC URL
   * @throws IllegalArgumentException if a value is invalid or cannot take effect
   */
  static Optional<TlsMode> of(
      Vendor vendor,
      Map<String, String> settings,
      Map<String, String> others,
      boolean driverVerifies,
      boolean driversUrl) {
    TreeSet<TlsMode> asked = new TreeSet<>();
    Set<String> on = new HashSet<>();
    Set<String> off = new HashSet<>();
    settings.forEach((name, text) -> {
      String value = key(text);
      boolean isSwitch = value.isEmpty() || TRUE.contains(value) || FALSE.contains(value);
      if (isSwitch && !name.equals("sslmode")) {
        (FALSE.contains(value) ? off : on).add(name);
      } else if (!name.matches("sslmode|ssl|tls")) {
        throw new IllegalArgumentException("The option " + name + " must be true or false");
      } else if (!value.isEmpty() || vendor != Vendor.MARIADB) {
        asked.add(parse(name, value));
      }
    });
    boolean named = !asked.isEmpty();
    if (!Collections.disjoint(on, SWITCHES) || on.contains("requiressl")) {
      asked.add(REQUIRE);
    } else if (vendor != Vendor.POSTGRESQL && off.contains("usessl")) {
      asked.add(DISABLE);
    }
    if (asked.isEmpty() ? !Collections.disjoint(off, SWITCHES) : asked.last() == DISABLE) {
      // TLS is switched off, so its other options do not apply.
      return Optional.ofNullable(asked.pollLast());
    }

    if (on.contains("verifyservercertificate") || off.contains("trustservercertificate")) {
      asked.add(VERIFY_CA);
    }
    if (others.getOrDefault("sslfactory", "").endsWith(".NonValidatingFactory")) {
      if (asked.ceiling(VERIFY_CA) != null) {
        throw new IllegalArgumentException(
            "The address asks to verify the server, but its sslfactory accepts any certificate;"
                + " remove sslfactory, or write sslmode=require");
      }
    } else if (!named && hasAny(others, NEED_TLS)) {
      asked.add(REQUIRE);
    }
    TlsMode switchedOn = on.contains("disablesslhostnameverification") ? VERIFY_CA : VERIFY_FULL;
    if (!on.contains("trustservercertificate") && !off.contains("verifyservercertificate")) {
      // In libpq, a root certificate also makes sslmode=require verify the server.
      if (hasAny(others, AUTHORITIES)
          && (!named || (vendor == Vendor.POSTGRESQL && asked.last() == REQUIRE))) {
        asked.add(VERIFY_CA);
      }
      // The drivers of PostgreSQL and MariaDB verify the server if their own switch is on.
      if (!named
          && vendor != Vendor.MYSQL
          && on.contains(vendor == Vendor.POSTGRESQL ? "ssl" : "usessl")) {
        asked.add(switchedOn);
      }
    }
    // Without a mode, the author of the driver's URL or of TLS options may count on its default.
    if (driverVerifies
        && asked.isEmpty()
        && (driversUrl || configuresTls(settings) || configuresTls(others))) {
      asked.add(VERIFY_FULL);
    }
    if (vendor == Vendor.MARIADB
        && on.contains("usessl")
        && !on.contains("trustservercertificate")
        && asked.ceiling(switchedOn) == null) {
      LOGGER.log(
          Level.WARNING,
          "The server''s {0} is not verified: sslMode or verifyServerCertificate overrides"
              + " useSSL=true, unlike in MariaDB''s driver. Write sslMode=verify-full, or replace"
              + " useSSL with sslMode={1} to confirm",
          asked.last() == VERIFY_CA ? "host name" : "certificate",
          asked.last().mariadb);
    }
    return Optional.ofNullable(asked.pollLast());
  }

  private static boolean configuresTls(Map<String, String> options) {
    return options.entrySet().stream()
        .anyMatch(it -> !it.getValue().isEmpty() && DETAIL.matcher(key(it.getKey())).find());
  }

  private static boolean hasAny(Map<String, String> options, List<String> names) {
    return names.stream().anyMatch(name -> !options.getOrDefault(name, "").isEmpty());
  }

  private static TlsMode parse(String name, String value) {
    return switch (value) {
      case "disable", "disabled", "false", "0" -> DISABLE;
      case "allow" -> ALLOW;
      case "prefer", "preferred" -> PREFER;
      case "require", "required", "trust" -> REQUIRE;
      case "verifyca" -> VERIFY_CA;
      case "verifyfull", "verifyidentity", "true", "1" -> VERIFY_FULL;
      default ->
          throw new IllegalArgumentException(
              "The option %s must be disable, allow, prefer, require, verify-ca or verify-full"
                  .formatted(name));
    };
  }
}
