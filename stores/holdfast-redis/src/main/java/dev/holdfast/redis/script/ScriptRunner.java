package dev.holdfast.redis.script;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Executes scripts on a connection. A returned stage fails on a connection error or an error reply.
 */
public interface ScriptRunner {

  /** Runs a script whose reply is one string. */
  CompletionStage<String> run(Script script, String[] keys, String... arguments);

  /** Runs a script whose reply is an array of strings. */
  CompletionStage<List<String>> runForList(Script script, String[] keys, String... arguments);
}
