/** Leader election on top of a fair lock. */
@NullMarked
package dev.holdfast.engine.election;

import org.jspecify.annotations.NullMarked;
