/** Support for the build of dev/test. */
@NullMarked
package dev.holdfast.verification.build;

import org.jspecify.annotations.NullMarked;
