/** The CLI's interface to the demos, which are in a separate module. */
@NullMarked
package dev.holdfast.cli.demo;

import org.jspecify.annotations.NullMarked;
