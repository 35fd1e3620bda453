package dev.holdfast.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.context.annotation.Import;

/**
 * Enables {@link Locked} without Spring Boot. Requires a {@link dev.holdfast.LockClient} bean; a
 * {@link LockedSettings} bean overrides the defaults.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@Import({AutoProxyRegistrar.class, LockedConfiguration.class, ReactiveSupport.class})
public @interface EnableLocked {}
