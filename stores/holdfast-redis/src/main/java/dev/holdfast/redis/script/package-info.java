/**
 * The Lua scripts that read and change the state in Redis. Each {@code …Scripts} class builds the
 * arguments and parses the replies of one family of scripts; parsing runs on the network thread.
 *
 * <p>The header comment of each Lua file documents its contract. Its "Called by" line names the
 * script's test: for example, {@code RequestLock} means {@code RequestLockScriptTest}. {@code
 * Script} maps each file to a constant.
 */
@NullMarked
package dev.holdfast.redis.script;

import org.jspecify.annotations.NullMarked;
