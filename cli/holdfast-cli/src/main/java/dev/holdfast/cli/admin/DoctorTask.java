package dev.holdfast.cli.admin;

import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Printable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * {@code holdfast doctor}: checks whether the store is safe for locks, and prints the findings by
 * server, followed by a verdict.
 */
public final class DoctorTask implements AdminCommand.Task {

  private final Optional<Duration> ttl;
  private final boolean strict;
  private final Optional<GuardCheck> guard;

  /** If {@code strict}, every finding that is not OK gives a non-zero exit code. */
  public DoctorTask(Optional<Duration> ttl, boolean strict, Optional<GuardCheck> guard) {
    this.guard = guard;
    this.ttl = ttl;
    this.strict = strict;
  }

  @Override
  public void configure(LockClientBuilder builder) {
    // Connection errors and warnings should appear as findings, so connect lazily and mute the log.
    builder.lazyConnect(true);
    AdminCommand.muteLog();
    ttl.ifPresent(builder::sessionTtl);
  }

  @Override
  public ExitCode run(LockClient client, AdminCommand command) {
    List<StoreFinding> findings = new ArrayList<>(client.diagnose());
    findings.replaceAll(finding -> withConnection(finding, command.suggestions()));
    guard.ifPresent(check -> findings.add(check.run(client, command.usesEmbeddedStore())));
    Status worst = Collections.max(findings.stream().map(StoreFinding::status).toList());
    if (command.isJson()) {
      Map<String, Object> report = new LinkedHashMap<>();
      report.put("store", client.store());
      report.put("status", statusName(worst));
      report.put("findings", findings.stream().map(DoctorTask::json).toList());
      command.print(report);
    } else {
      print(findings, client.store(), command);
      command.print(verdict(worst) + " (" + counts(findings) + ")");
    }
    return switch (worst) {
      case OK -> ExitCode.OK;
      case UNKNOWN, WARNING -> strict ? ExitCode.UNSAFE : ExitCode.OK;
      case FAILED -> ExitCode.UNAVAILABLE;
      case UNSAFE -> ExitCode.UNSAFE;
    };
  }

  /** Completes the release command with which a cycle's remedy ends. */
  private static StoreFinding withConnection(StoreFinding finding, Suggestions suggestions) {
    String[] parts = finding.remedy().split(": (?=holdfast release )", 2);
    return parts.length < 2
        ? finding
        : new StoreFinding(
            finding.check(),
            finding.server(),
            finding.status(),
            finding.detail(),
            finding.consequence(),
            parts[0] + suggestions.condition() + ": " + suggestions.complete(parts[1]));
  }

  private static void print(List<StoreFinding> findings, String store, AdminCommand command) {
    findings.stream()
        .collect(
            Collectors.groupingBy(StoreFinding::server, LinkedHashMap::new, Collectors.toList()))
        .forEach((server, group) -> {
          command.print(Printable.text(server.isEmpty() ? store : server));
          group.forEach(finding -> print(finding, command));
          command.print("");
        });
  }

  private static void print(StoreFinding finding, AdminCommand command) {
    boolean ok = finding.status() == Status.OK;
    printRow(ok ? "ok" : finding.status().name(), finding.check(), finding.detail(), command);
    if (!ok) {
      printRow("", "  consequence:", finding.consequence(), command);
      printRow("", "  remedy:", finding.remedy(), command);
    }
  }

  private static void printRow(String status, String label, String text, AdminCommand command) {
    command.print("  %-8s %-14s %s".formatted(status, label, Printable.text(text)));
  }

  private static String verdict(Status worst) {
    return switch (worst) {
      case OK -> "Safe for locks";
      case UNKNOWN -> "Locks work, but some checks could not be made";
      case WARNING -> "Locks work, with the risks listed above";
      case FAILED -> "Not healthy: a server or a lock operation failed";
      case UNSAFE -> "Not safe for locks: mutual exclusion is at risk";
    };
  }

  private static String counts(List<StoreFinding> findings) {
    return findings.stream()
        .collect(Collectors.groupingBy(StoreFinding::status, TreeMap::new, Collectors.counting()))
        .entrySet()
        .stream()
        .map(count -> statusName(count.getKey()) + ": " + count.getValue())
        .collect(Collectors.joining(", "));
  }

  private static Map<String, String> json(StoreFinding finding) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("check", finding.check());
    fields.put("server", finding.server());
    fields.put("status", statusName(finding.status()));
    fields.put("detail", finding.detail());
    fields.put("consequence", finding.consequence());
    fields.put("remedy", finding.remedy());
    return fields;
  }

  private static String statusName(Status status) {
    return status.name().toLowerCase(Locale.ROOT);
  }
}
