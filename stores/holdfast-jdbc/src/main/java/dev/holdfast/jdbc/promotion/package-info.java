/**
 * The pause after the promotion of a standby, in which holders reclaim the grants that it lacks.
 */
@NullMarked
package dev.holdfast.jdbc.promotion;

import org.jspecify.annotations.NullMarked;
