package dev.holdfast.cli.admin;

import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;

/**
 * {@code holdfast release}: revokes one lease of a lock, or the leases of all its current holders.
 */
public final class ReleaseTask implements AdminCommand.Task {

  /**
   * Reported instead of a fencing token if a program other than Holdfast acquired the lock without
   * one.
   */
  private static final Long NO_TOKEN = 0L;

  private final String name;
  private final OptionalLong token;
  private final boolean force;
  private final Duration wait;

  /**
   * Creates the task.
   *
   * @param token the fencing token of the lease to revoke; empty for all current holders
   * @param force whether to free the lock without waiting for the holder to release it
   * @param wait how long to wait for the holder otherwise
   */
  public ReleaseTask(String name, OptionalLong token, boolean force, Duration wait) {
    this.name = name;
    this.token = token;
    this.force = force;
    this.wait = wait;
  }

  @Override
  public ExitCode run(LockClient client, AdminCommand command) throws InterruptedException {
    // A forced revocation of a given token needs no information about the holders.
    List<LockView.Holder> holders =
        token.isPresent() && force ? List.of() : holdersIn(client.inspect(name));
    List<Long> tokens =
        token.isPresent()
            ? List.of(token.getAsLong())
            : holders.stream().map(LockView.Holder::fencingToken).toList();
    if (tokens.isEmpty()) {
      command.printNotice("nobody holds '" + Printable.text(name) + "'");
      return ExitCode.NO_MATCH;
    }
    if (tokens.contains(NO_TOKEN)) {
      command.printNotice(
          "'%s' is held by another program, in a format without tokens, and cannot be revoked."
                  .formatted(Printable.text(name))
              + " If you are sure that it has stopped, delete the key with a client of the"
              + " store");
      return ExitCode.BUSY;
    }
    if (!force && holders.stream().anyMatch(holder -> isOtherProgram(holder, tokens))) {
      command.printNotice(
          "%s is held by another program, which cannot be notified."
                  .formatted("'" + Printable.text(name) + "'")
              + " To revoke the lock anyway"
              + command.suggestions().condition()
              + ":\n  "
              + forceCommandLine(command.suggestions()));
      return ExitCode.BUSY;
    }
    ExitCode worst = ExitCode.OK;
    for (long leaseToken : tokens) {
      RevokeOutcome outcome = client.revoke(name, leaseToken, mode(), wait);
      report(leaseToken, outcome, client, command);
      ExitCode code = code(outcome);
      worst = code.code() > worst.code() ? code : worst;
    }
    return worst;
  }

  private static List<LockView.Holder> holdersIn(List<LockView> views) {
    return views.stream().flatMap(view -> view.holders().stream()).toList();
  }

  /**
   * Whether the holder has one of the tokens and is a program other than Holdfast. Such a holder
   * has no client name in its identity ({@code party()}). Holdfast clients are always reported with
   * a name, even by {@code redis-plain}, which does not store it.
   */
  private static boolean isOtherProgram(LockView.Holder holder, List<Long> tokens) {
    return holder.party().client().isEmpty()
        && !holder.minimumHoldOnly()
        && tokens.contains(holder.fencingToken());
  }

  private String forceCommandLine(Suggestions suggestions) {
    String holder = token.isPresent() ? " --token " + token.getAsLong() : " --any-holder";
    return suggestions.command("release", name, holder + " --force");
  }

  private RevokeMode mode() {
    if (force) {
      return RevokeMode.FORCE;
    }
    return token.isPresent() ? RevokeMode.LEASE : RevokeMode.HOLDER;
  }

  private static ExitCode code(RevokeOutcome outcome) {
    return switch (outcome) {
      case RELEASED -> ExitCode.OK;
      // HANDED_ON: that lease has ended, and another thread of its process now holds the lock.
      case NOT_HELD, HANDED_ON -> ExitCode.NO_MATCH;
      case PENDING -> ExitCode.BUSY;
    };
  }

  private void report(
      long leaseToken, RevokeOutcome outcome, LockClient client, AdminCommand command) {
    String lock = "'" + Printable.text(name) + "'";
    String show =
        "See"
            + command.suggestions().condition()
            + ": "
            + command.suggestions().command("show", name, "");
    switch (outcome) {
      case RELEASED -> {
        if (!command.isJson()) {
          command.print("released " + lock + ", token " + leaseToken);
        }
      }
      case NOT_HELD ->
          command.printNotice(lock + " is not held with the token " + leaseToken + ". " + show);
      case HANDED_ON ->
          command.printNotice(
              "the lease of %s with the token %d has ended: its process has handed the lock off to"
                      .formatted(lock, leaseToken)
                  + " another of its threads. To revoke that lease too, use --any-holder");
      case PENDING ->
          command.printNotice(
              "the holder of "
                  + lock
                  + " has been notified"
                  + (wait.isZero()
                      ? ""
                      : ", but has not released it within " + DurationText.of(wait))
                  + ". The notification repeats until its session ends. "
                  + show);
    }
    if (outcome == RevokeOutcome.RELEASED && force) {
      command.printNotice("by force: the old holder may keep working until its next renewal");
    }
    if (command.isJson()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("name", name);
      fields.put("token", Long.toString(leaseToken));
      fields.put("outcome", outcome.name().toLowerCase(Locale.ROOT).replace('_', '-'));
      fields.put("force", force);
      fields.put("store", client.store());
      command.print(fields);
    }
  }
}
