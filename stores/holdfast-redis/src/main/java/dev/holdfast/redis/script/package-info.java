/**
 * The Lua scripts that read and change the state in Redis, with their arguments and reply parsing.
 */
@NullMarked
package dev.holdfast.redis.script;

import org.jspecify.annotations.NullMarked;
