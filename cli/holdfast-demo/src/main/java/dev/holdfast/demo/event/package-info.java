/** The events that a demo's processes report. */
@NullMarked
package dev.holdfast.demo.event;

import org.jspecify.annotations.NullMarked;
