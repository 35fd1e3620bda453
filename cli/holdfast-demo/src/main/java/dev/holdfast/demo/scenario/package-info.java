/** The scenarios of the demos, and the code that runs them. */
@NullMarked
package dev.holdfast.demo.scenario;

import org.jspecify.annotations.NullMarked;
