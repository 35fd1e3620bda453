/**
 * etcd sessions: opening, renewal and closing, and the entry points for a session's lock, semaphore
 * and latch calls.
 */
@NullMarked
package dev.holdfast.etcd.session;

import org.jspecify.annotations.NullMarked;
