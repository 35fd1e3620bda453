/** Finds and ends the processes that a command has started, through Linux's {@code /proc}. */
@NullMarked
package dev.holdfast.cli.tree;

import org.jspecify.annotations.NullMarked;
