package dev.holdfast.spring.boot;

import dev.holdfast.spring.FencingSettings.InitializeSchema;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code holdfast.jdbc.*}.
 *
 * @param initializeSchema When to create the guard table, in which fenced methods store their
 *     locks' fencing tokens, and the tables of the SQL store. If unset, the tables of the SQL store
 *     are created in any database.
 */
@ConfigurationProperties("holdfast.jdbc")
public record HoldfastJdbcProperties(@DefaultValue("embedded") InitializeSchema initializeSchema) {}
