/**
 * The Lua scripts that read and change the state in Redis. Each {@code …Scripts} class builds the
 * arguments and parses the replies of one family of scripts; parsing runs on the network thread.
 *
 * <p>A script's header documents its contract. The header's "Called by" line gives the script's
 * name in Java: {@code RequestLock} stands for {@code Script.REQUEST_LOCK}, tested by {@code
 * RequestLockScriptTest}.
 */
@NullMarked
package dev.holdfast.redis.script;

import org.jspecify.annotations.NullMarked;
