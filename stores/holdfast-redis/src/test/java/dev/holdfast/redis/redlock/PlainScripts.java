package dev.holdfast.redis.redlock;

import dev.holdfast.redis.script.Script;

/**
 * The Lua scripts for locks in the plain {@code SET NX PX} format. Tests use their digests to
 * recognize commands at a proxy.
 */
final class PlainScripts {

  static final Script ACQUIRE = named("take-plain-2.lua");
  static final Script EXTEND = named("extend-plain-2.lua");
  static final Script RELEASE = named("free-plain-1.lua");

  private PlainScripts() {}

  private static Script named(String file) {
    return Script.PLAIN.stream()
        .filter(script -> script.file().equals(file))
        .findAny()
        .orElseThrow();
  }
}
