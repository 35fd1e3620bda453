package dev.holdfast.spring.boot;

import dev.holdfast.spring.FencingSettings.InitializeSchema;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The properties {@code holdfast.jdbc.*}.
 *
 * @param initializeSchema When to create the guard table, in which fenced methods store their
 *     locks' fencing tokens, and the tables of the SQL store. If unset, the tables of the SQL store
 *     are created in any database, and the guard table only in an embedded one.
 */
@ConfigurationProperties("holdfast.jdbc")
public record HoldfastJdbcProperties(InitializeSchema initializeSchema) {

  /**
   * Binds the properties. The parameter has no {@code @DefaultValue}, so that the configuration
   * metadata shows no default. Any default would be misleading: an unset property means {@code
   * ALWAYS} for the tables of the SQL store, but {@code EMBEDDED} for the guard table.
   *
   * @param initializeSchema null if the property is unset; replaced with {@code EMBEDDED}
   */
  public HoldfastJdbcProperties(@Nullable InitializeSchema initializeSchema) {
    this.initializeSchema = Objects.requireNonNullElse(initializeSchema, InitializeSchema.EMBEDDED);
  }
}
