/**
 * The Lua scripts that read and change the state in Redis. Each {@code …Scripts} class builds the
 * arguments and parses the replies of one family of scripts; parsing runs on the network thread.
 *
 * <p>{@code Script} maps each Lua file to a constant. The header comment of each script documents
 * its contract, and names its test class in one of two forms:
 *
 * <ul>
 *   <li>"Tested by AwaitGraceScriptTest" gives the name of the class. New scripts use this form.
 *   <li>"Called by RequestLock" means that {@code RequestLockScriptTest} tests the script. It does
 *       not name a caller, and there is no class {@code RequestLock}. Only the scripts that {@code
 *       .luacheckrc} exempts have this form.
 * </ul>
 */
@NullMarked
package dev.holdfast.redis.script;

import org.jspecify.annotations.NullMarked;
