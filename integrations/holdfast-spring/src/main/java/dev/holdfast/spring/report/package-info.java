/** The warnings, and the reporter that logs them and applies strict mode. Not public API. */
@NullMarked
package dev.holdfast.spring.report;

import org.jspecify.annotations.NullMarked;
