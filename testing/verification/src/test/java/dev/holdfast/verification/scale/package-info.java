/** Tests at scale: command counts, thousands of threads and many names. */
@NullMarked
package dev.holdfast.verification.scale;

import org.jspecify.annotations.NullMarked;
