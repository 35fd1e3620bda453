/**
 * Bounds the commands that a session sends by itself, which the engine's limit on calls does not
 * cover. Not part of the API.
 */
@NullMarked
package dev.holdfast.redis.flow;

import org.jspecify.annotations.NullMarked;
