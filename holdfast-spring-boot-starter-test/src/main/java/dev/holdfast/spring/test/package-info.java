/** In-memory locks for application tests. */
@NullMarked
package dev.holdfast.spring.test;

import org.jspecify.annotations.NullMarked;
