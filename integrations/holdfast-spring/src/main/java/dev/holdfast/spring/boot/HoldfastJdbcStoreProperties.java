package dev.holdfast.spring.boot;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The properties {@code holdfast.jdbc.*} of the SQL store. They override the options in {@code
 * holdfast.url}, and other stores ignore them.
 *
 * @param tablePrefix Start of the names of the lock tables, optionally after a schema. Defaults to
 *     holdfast.
 * @param timeout How long a call to the database may take. Defaults to 2s.
 * @param connectTimeout How long connecting to the database may take. Defaults to 5s.
 * @param listen Whether waiters use PostgreSQL's notifications instead of polling. Defaults to
 *     true.
 * @param listenUrl Direct address of PostgreSQL for notifications, with its login, if the other
 *     connections go through PgBouncer.
 */
@ConfigurationProperties("holdfast.jdbc")
public record HoldfastJdbcStoreProperties(
    @Nullable String tablePrefix,
    @Nullable Duration timeout,
    @Nullable Duration connectTimeout,
    @Nullable Boolean listen,
    @Nullable String listenUrl) {

  /** Omits the address, which may have a password. */
  @Override
  public String toString() {
    return "HoldfastJdbcStoreProperties[tablePrefix=" + tablePrefix + "]";
  }
}
