/** JDK Flight Recorder events, for JVMs that have the {@code jdk.jfr} module. */
@NullMarked
package dev.holdfast.engine.flight;

import org.jspecify.annotations.NullMarked;
