/** Fixtures for tests of a rolling deploy from another lock library. */
@NullMarked
package dev.holdfast.testing.migration;

import org.jspecify.annotations.NullMarked;
