/** Test fixtures: real servers, fault injection, child processes and history checkers. */
@NullMarked
package dev.holdfast.testing;

import org.jspecify.annotations.NullMarked;
