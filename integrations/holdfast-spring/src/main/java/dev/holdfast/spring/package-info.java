/**
 * Declarative locking for Spring bean methods: the annotation, its configuration and life cycle.
 */
@NullMarked
package dev.holdfast.spring;

import org.jspecify.annotations.NullMarked;
