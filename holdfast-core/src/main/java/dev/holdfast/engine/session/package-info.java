/** Client sessions: renewal, validity, polling of waiters, loss handling and callbacks. */
@NullMarked
package dev.holdfast.engine.session;

import org.jspecify.annotations.NullMarked;
