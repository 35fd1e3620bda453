package dev.holdfast.spring.starter.fenced;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;

/** Leaves a combination to the search, because other combinations cover each of its values. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("full")
@EnabledIf(
    value = "dev.holdfast.testing.Depth#isSearch",
    disabledReason = "Further combinations; dev/test --search runs them")
@interface SearchOnly {}
