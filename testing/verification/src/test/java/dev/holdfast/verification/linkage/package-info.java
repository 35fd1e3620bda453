/** The library in applications whose packaging has lost classes or service files. */
@NullMarked
package dev.holdfast.verification.linkage;

import org.jspecify.annotations.NullMarked;
