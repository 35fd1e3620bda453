/** {@code holdfast run}: acquires a lock and supervises a child process while holding it. */
@NullMarked
package dev.holdfast.cli.run;

import org.jspecify.annotations.NullMarked;
