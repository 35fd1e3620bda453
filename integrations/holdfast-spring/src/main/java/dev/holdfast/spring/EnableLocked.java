package dev.holdfast.spring;

import dev.holdfast.spring.task.TaskSupport;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.context.annotation.Import;

/**
 * Enables {@link Locked} and {@link HoldfastTemplate} without Spring Boot. Requires a {@link
 * dev.holdfast.LockClient} bean. Beans of the types {@link LockedSettings}, {@link
 * ReleaseSettings}, {@link FencingSettings} and {@link FencingTimeouts} override the defaults.
 *
 * <p>Lazy initialization and ahead-of-time processing on the JVM are supported. The hints for a
 * native image cover fallbacks, parameters that names refer to, Redis scripts and the tables' SQL,
 * but not the proxies of fenced methods. No native image has been tested.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@Import({
  AutoProxyRegistrar.class,
  LockedConfiguration.class,
  LibrarySupport.class,
  TaskSupport.class
})
public @interface EnableLocked {}
