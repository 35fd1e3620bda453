package dev.holdfast.redis.error;

import dev.holdfast.redis.script.Script;

/** A script returned an error reply. Identifies the script and its keys. */
public final class ScriptFailedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String keys;

  public ScriptFailedException(Script script, String[] keys, Throwable cause) {
    super("The script " + script + " failed", cause);
    this.keys = String.join(" ", keys);
  }

  String keys() {
    return keys;
  }
}
