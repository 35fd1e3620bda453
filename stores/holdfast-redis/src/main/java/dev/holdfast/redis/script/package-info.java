/**
 * The Lua scripts that read and change the state in Redis. Each {@code …Scripts} class builds the
 * arguments and parses the replies of one family of scripts; parsing runs on the network thread.
 *
 * <p>The header comment of each Lua file documents its contract. Its "Called by" line gives the
 * base of the script's Java names: for example, {@code RequestLock} means the constant {@code
 * Script.REQUEST_LOCK} and the test {@code RequestLockScriptTest}.
 */
@NullMarked
package dev.holdfast.redis.script;

import org.jspecify.annotations.NullMarked;
