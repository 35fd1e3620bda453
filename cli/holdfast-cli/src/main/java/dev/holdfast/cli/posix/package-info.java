/** The parts of process creation and signal handling on Linux that Java has no API for. */
@NullMarked
package dev.holdfast.cli.posix;

import org.jspecify.annotations.NullMarked;
