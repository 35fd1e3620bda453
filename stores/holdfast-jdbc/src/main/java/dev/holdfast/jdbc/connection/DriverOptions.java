package dev.holdfast.jdbc.connection;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Driver;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates the options of an address for a driver. Drivers ignore names that they do not know, so
 * such a name is refused if it resembles a security option, and otherwise causes a warning.
 */
final class DriverOptions {

  private static final Logger LOGGER = System.getLogger(DriverOptions.class.getName());

  /** The keys of options that mean the same. */
  private static final List<List<String>> SYNONYMS =
      List.of(
          List.of("sslrootcert", "serversslcert", "sslca", "ca"),
          List.of("truststore", "trustcertificatekeystoreurl"),
          List.of("truststorepassword", "trustcertificatekeystorepassword"),
          List.of("truststoretype", "trustcertificatekeystoretype"),
          List.of("keystore", "clientcertificatekeystoreurl"),
          List.of("keystorepassword", "clientcertificatekeystorepassword"),
          List.of("keystoretype", "clientcertificatekeystoretype"),
          List.of("tlsversions", "enabledtlsprotocols", "enabledsslprotocolsuites"),
          List.of("tlsciphersuites", "enabledsslciphersuites"),
          List.of("allowlocalinfile", "allowloadlocalinfile"));

  /** The keys of options that install a plugin, which may read options of its own. */
  private static final Pattern PLUGIN =
      Pattern.compile(
          "(socket|ssl)factory|sslhostnameverifier|sslpasswordcallback|credentialtype|tlssockettype"
              + "|.*authenticationplugin.*|.*interceptors|propertiestransform");

  /** The keys of options that protect a connection to PostgreSQL, or that mention TLS. */
  private static final Pattern PROTECTION =
      Pattern.compile(".*(ssl(?!ow)|tls|servercert).*|ca|channelbinding|requireauth|gssencmode");

  /** Found in the keys of other options about encryption, the login or the route, and in typos. */
  private static final Pattern SECURITY =
      Pattern.compile(
          "crypt|secur|cert|cipher|verif|trust|fips|x509|pem|crl|ocsp|^ca(file|path)|rootca"
              + "|key(store|file|manager)|(public|private|client)key|binding|infile|redirect"
              + "|auth|credential|passw|passfile|^pass$|pwd|secret|token|^user(name|id)?$|^uid$"
              + "|gss|sspi|spnego|kerberos|krb|jaas|scram|sasl|ldap|principal|^require"
              + "|proxy|^ssh|socketfactory|^(use|enable)?[stl]{2,4}(mode?)?$(?<!^ttl)");

  /** The keys that those two patterns match, although ignoring them weakens no connection. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "allow(loadlocalinfileinpath|publickeyretrieval|urlinlocalinfile)|(gss|ssl)responsetimeout"
              + "|classloaderstrategy|disablesslcontextcache|disconnectonexpiredpasswords"
              + "|password(2|3|characterencoding)|usecursorfetch|usepipelineauth");

  private static final Pattern MISPLACED_TLS_OPTION =
      Pattern.compile("(?i)[?&;,\\s]((use|require)?ssl|ssl[_-]?mode|tls)=");

  private final Vendor vendor;
  private final JdbcOptions options;

  /** The names that the driver lists, by key. */
  private final Map<String, String> listed = new HashMap<>();

  private final Map<String, String> properties = new LinkedHashMap<>();
  private final Optional<TlsMode> tlsMode;
  private final boolean verifiesIfOffered;

  /**
   * Translates the options.
   *
   * @param url a URL that the driver accepts
   * @throws IllegalArgumentException if one is refused or invalid; the message has no secrets
   */
  DriverOptions(JdbcOptions options, Vendor vendor, Driver driver, String url) {
    this.vendor = vendor;
    this.options = options;
    boolean verifiesByDefault = false;
    try {
      for (DriverPropertyInfo property : driver.getPropertyInfo(url, new Properties())) {
        listed.put(key(property.name), property.name);
        verifiesByDefault |=
            property.name.equals("sslMode") && "VERIFY_FULL".equals(property.value);
      }
    } catch (SQLException rejected) {
      throw new IllegalArgumentException("The JDBC driver rejects " + options.address(), rejected);
    }
    Map<String, String> given = options.driverOptions();
    boolean hasPlugin = given.keySet().stream().anyMatch(it -> PLUGIN.matcher(key(it)).matches());
    Map<String, String> tls = new LinkedHashMap<>();
    for (Map.Entry<String, String> option : given.entrySet()) {
      String name = option.getKey();
      String value = option.getValue();
      if (!key(name).contains("password") && MISPLACED_TLS_OPTION.matcher(value).find()) {
        throw new IllegalArgumentException(
            "The value of the option %s contains a TLS option; write '&' between options"
                .formatted(options.optionName(name)));
      }
      String earlier =
          TlsMode.OPTIONS.contains(key(name))
              ? tls.put(key(name), value)
              : properties.put(translate(name, hasPlugin), value);
      if (earlier != null && !earlier.equals(value)) {
        throw new IllegalArgumentException(
            "The address repeats the option %s in another spelling"
                .formatted(options.optionName(name)));
      }
    }
    boolean driverVerifies = verifiesByDefault && !options.isMysql();
    tlsMode = TlsMode.of(vendor, tls, properties, driverVerifies, options.keepsDriversTlsDefault());
    // Without a mode, these two switches can only be off.
    verifiesIfOffered =
        driverVerifies && tlsMode.isEmpty() && !tls.containsKey("ssl") && !tls.containsKey("tls");
  }

  /** Returns a name or a value without the differences in case and punctuation. */
  static String key(String text) {
    return text.strip().toLowerCase(Locale.ROOT).replaceAll("[_-]", "");
  }

  static boolean protectsConnection(String name) {
    return PROTECTION.matcher(key(name)).matches();
  }

  /** The driver's properties, except for the TLS mode. Never log the values. */
  Map<String, String> properties() {
    return properties;
  }

  Optional<TlsMode> tlsMode() {
    return tlsMode;
  }

  /** Whether the address says nothing of TLS, and its driver uses verified TLS by default. */
  boolean verifiesIfOffered() {
    return verifiesIfOffered;
  }

  private String translate(String name, boolean hasPlugin) {
    String key = key(name);
    String own = listedName(key);
    boolean forSecurity =
        (protectsConnection(name) || SECURITY.matcher(key).find())
            && !HARMLESS.matcher(key).matches();
    // Other names are not corrected: if "currentschema" took effect, an upgraded client would use
    // other tables than its peers. MariaDB's driver ignores case itself.
    if (own != null
        && (forSecurity
            || own.equals(name)
            || (vendor == Vendor.MARIADB && own.equalsIgnoreCase(name)))) {
      return own;
    }
    if (forSecurity && (!hasPlugin || protectsConnection(name))) {
      throw new IllegalArgumentException(
          ("Unknown option %s: neither the SQL store nor its driver (%s) has it, and it resembles"
                  + " a security option; correct or remove it. For TLS, write sslmode=verify-full")
              .formatted(options.optionName(name), vendor.artifact()));
    }
    // These two are in most MySQL addresses.
    if (!name.matches("serverTimezone|useUnicode")) {
      LOGGER.log(
          Level.WARNING,
          "The JDBC driver does not list the option {0}, and may ignore it",
          options.optionName(name));
    }
    return name;
  }

  private @Nullable String listedName(String key) {
    return SYNONYMS.stream()
        .filter(names -> names.contains(key))
        .flatMap(List::stream)
        .map(listed::get)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(listed.get(key));
  }
}
