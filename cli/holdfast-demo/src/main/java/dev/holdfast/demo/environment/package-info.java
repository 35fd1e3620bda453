/** The processes and servers of a demo. */
@NullMarked
package dev.holdfast.demo.environment;

import org.jspecify.annotations.NullMarked;
