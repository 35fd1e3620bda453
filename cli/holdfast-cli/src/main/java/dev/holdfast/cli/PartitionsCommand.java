package dev.holdfast.cli;

import dev.holdfast.cli.admin.PartitionsTask;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code holdfast partitions NAME}. */
@Command(
    name = "partitions",
    mixinStandardHelpOptions = true,
    versionProvider = Holdfast.Version.class,
    sortOptions = false,
    customSynopsis = "holdfast partitions NAME [OPTION...]",
    descriptionHeading = "%n",
    description = {"Shows the members of the group NAME, and who has each partition.", ""},
    footer = {
      "",
      "A member's STATE is active, leaving, or failing if all its workers keep failing.",
      "Any other holder of a partition's lock is 'not a member'. A partition that is",
      "being handed over can appear without an owner. On Redis, the command scans the",
      "whole database, as ls does.",
      "",
      "JSON fields: name, count, members, otherHolders and unowned (a list of",
      "partitions). Members and other holders have client, host, pid and partitions. A",
      "member also has id, count, leaving and failing.",
      "",
      "Exit code:",
      "    0  the group has members          69  store unreachable or request refused",
      "    1  it has none                    70  internal error",
      "   64  invalid command line",
      "",
      "Examples:",
      "  holdfast partitions outbox",
      "  holdfast partitions outbox --json | jq '.unowned'",
      "  holdfast show outbox/7",
    })
final class PartitionsCommand implements Callable<Integer> {

  @Parameters(paramLabel = "NAME", description = "The group's name.")
  @SuppressWarnings("NullAway.Init") // Set by picocli, like the field below.
  private String name;

  @Mixin
  @SuppressWarnings("NullAway.Init")
  private StoreOptions.WithPrevious store;

  private final Map<String, String> environment;

  PartitionsCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws InterruptedException {
    return store.run(environment, new PartitionsTask(name));
  }
}
