/** Inspecting, listing, revoking and diagnosing. */
@NullMarked
package dev.holdfast.engine.admin;

import org.jspecify.annotations.NullMarked;
