package dev.holdfast.jdbc.connection;

import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Names the setting that fixes a connection error, which the drivers' messages leave out. */
final class ConnectionAdvice {

  /** For a data source that supplies no connection, and reports no error of the database. */
  static final String SILENT_DATA_SOURCE =
      "; a pool must have 2 connections to spare for each lock client, or 3 on PostgreSQL;"
          + " if that is not the cause, check that the database responds";

  // MariaDB and MySQL: the driver lacks the login method, or the server has not loaded it.
  private static final Set<Integer> LOGIN_METHOD_CODES = Set.of(1251, 1524);

  private ConnectionAdvice() {}

  /** Returns the message with the advice, if there is any. */
  static String append(String message, SQLException error, List<Throwable> causes) {
    String advice = of(error, causes);
    return advice.isEmpty() ? message : message.replaceFirst("\\.$", "") + advice;
  }

  private static String of(SQLException error, List<Throwable> causes) {
    if (has(causes, UnknownHostException.class)) {
      return "; the host name is unknown, so check the address";
    }
    if (has(causes, CertificateExpiredException.class)
        || has(causes, CertificateNotYetValidException.class)) {
      return "; the server's certificate is not valid now, so renew it or correct this machine's clock";
    }
    if (has(causes, CertPathBuilderException.class)
        || has(causes, CertPathValidatorException.class)
        || says(causes, "Could not open SSL root certificate|Self signed certificates")) {
      return "; name the issuer of the server's certificate with sslrootcert (PostgreSQL's driver),"
          + " serverSslCert (MariaDB's) or trustCertificateKeyStoreUrl (MySQL's)";
    }
    if (says(
        causes,
        "could not be verified by hostnameverifier|SSL hostname verification failed|Server identity verification failed|No subject alternative")) {
      return "; use a host name that the server's certificate contains";
    }
    if (says(causes, "Contains non-LDH ASCII|Has leading or trailing hyphen")) {
      return "; this driver can verify only a host name of letters, digits and inner hyphens, so use"
          + " another name of the server, or sslmode=verify-ca";
    }
    if (says(
        causes,
        "server does not support SSL|ssl not enabled in the server|SSL Connection required, but not")) {
      return "; enable TLS on the server, or lower sslmode on a trusted network";
    }
    if (says(causes, "An error occurred while setting up the SSL connection")) {
      return "; check that the port is PostgreSQL's";
    }
    if (says(causes, "insecure transport are prohibited")) {
      return "; the server requires TLS, so set sslmode";
    }
    if (says(causes, "pg_hba.conf.*(no encryption|SSL off)")) {
      return "; if the server requires TLS, set sslmode; otherwise admit this client in pg_hba.conf";
    }
    Optional<String> loginMethod = ofLoginMethod(causes);
    if (loginMethod.isPresent()) {
      return loginMethod.get();
    }
    // HikariCP, DBCP, Tomcat and MariaDB's pool. One that could not connect gives that as the
    // cause.
    if (says(
        causes.subList(causes.size() - 1, causes.size()),
        "Connection is not available|Timeout waiting for idle object|Pool empty|No connection available within")) {
      return SILENT_DATA_SOURCE;
    }
    // PostgreSQL, then MariaDB and MySQL.
    if ("3D000".equals(error.getSQLState()) || error.getErrorCode() == 1049) {
      return "; name an existing database after the host, as in /shop";
    }
    return "";
  }

  /**
   * Returns the advice for a login method that the server or the driver cannot use. MySQL conceals
   * which users exist by choosing any method for an unknown one, so these errors are refused
   * logins, although their SQLStates say otherwise.
   */
  static Optional<String> ofLoginMethod(List<Throwable> causes) {
    if (says(causes, "Public Key Retrieval is not allowed|RSA public key is not available")) {
      return Optional.of(
          "; check the user name. If it is right, its login method needs TLS, so set sslmode, or"
              + " allowPublicKeyRetrieval=true on a trusted network");
    }
    return causes.stream()
            .anyMatch(
                it -> it instanceof SQLException e && LOGIN_METHOD_CODES.contains(e.getErrorCode()))
        ? Optional.of("; check the user name. If it is right, change that user's login method")
        : Optional.empty();
  }

  private static boolean has(List<Throwable> causes, Class<? extends Throwable> type) {
    return causes.stream().anyMatch(type::isInstance);
  }

  /** The drivers give these errors no code of their own. */
  private static boolean says(List<Throwable> causes, String pattern) {
    return causes.stream()
        .map(Throwable::toString)
        .anyMatch(Pattern.compile(pattern).asPredicate());
  }
}
