package dev.holdfast.spring.boot;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.beans.factory.annotation.Qualifier;

/**
 * Selects the {@code DataSource} bean for {@code holdfast.store=jdbc}. By default, the only or
 * primary one is used.
 *
 * <p>If it is a Hikari, Tomcat or DBCP2 pool, the client copies its settings and opens its own
 * connections. From any other data source, such as a cloud connector's, the client takes up to
 * three connections and keeps them, so it should not be a pool that the application shares.
 *
 * <p>Declare a data source that only Holdfast uses with {@code @Bean(defaultCandidate = false)}, so
 * that Spring Boot still configures the application's own.
 */
@Target({ElementType.FIELD, ElementType.METHOD, ElementType.PARAMETER, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Qualifier
public @interface HoldfastDataSource {}
