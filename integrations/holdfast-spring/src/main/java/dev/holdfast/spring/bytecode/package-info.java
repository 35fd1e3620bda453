/**
 * Reads and generates classes. Only this package uses Spring's repackaged cglib and Objenesis,
 * which Spring may change in any release. Not public API.
 */
@NullMarked
package dev.holdfast.spring.bytecode;

import org.jspecify.annotations.NullMarked;
