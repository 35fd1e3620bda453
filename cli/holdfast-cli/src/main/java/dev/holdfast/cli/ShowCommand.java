package dev.holdfast.cli;

import dev.holdfast.cli.admin.ShowTask;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code holdfast show NAME}. */
@Command(
    name = "show",
    mixinStandardHelpOptions = true,
    versionProvider = Holdfast.Version.class,
    sortOptions = false,
    customSynopsis = "holdfast show NAME [OPTION...]",
    descriptionHeading = "%n",
    description = {"Shows who holds the lock NAME and who waits for it, in order.", ""},
    footer = {
      "",
      "A hold or wait that has lasted a few seconds appears with its own thread, note",
      "and token. Before that, an entry is a request that several threads may share. A",
      "deadlock or probable cycle that includes the lock is printed last; confirming it",
      "takes up to 10s.",
      "",
      "JSON fields: name, kind (lock, semaphore or latch), permits of a semaphore,",
      "count of a latch, holders and queue. Holders and waiters have client, host,",
      "pid, thread, note, since (ISO 8601, if known) and, unless exclusive, units. A",
      "waiter also has request. A holder also has remainingMillis and token;",
      "cacheMillis if its client caches the lock; and with a minimum hold time,",
      "minimumHoldUntil and minimumHoldOnly (true once it has released or died).",
      "cycles, if any, have status (deadlock or probable), command and links. A link",
      "has client, host, pid, thread, note, holds, token, threadOwned and waitsFor.",
      "",
      "Exit code:",
      "    0  it has holders or waiters      69  store unreachable or request refused",
      "    1  it has neither                 70  internal error",
      "   64  invalid command line",
      "",
      "Examples:",
      "  holdfast show backup",
      "  holdfast show order:42 --json | jq -r '.holders[].token'",
    })
final class ShowCommand implements Callable<Integer> {

  @Parameters(paramLabel = "NAME", description = "The lock's name.")
  @SuppressWarnings("NullAway.Init") // Set by picocli, like the field below.
  private String name;

  @Mixin
  @SuppressWarnings("NullAway.Init")
  private StoreOptions.WithPrevious store;

  private final Map<String, String> environment;

  ShowCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws InterruptedException {
    return store.run(environment, new ShowTask(name));
  }
}
