package dev.holdfast.verification.nightly;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.process.Polling;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Controls one process of {@link JobApplication}. */
final class JobInstance implements AutoCloseable {

  static final Duration TIMEOUT = Duration.ofSeconds(100);

  private final ChildJvm jvm;
  private LineProcess process;
  private int forgottenLines;

  JobInstance(ChildJvm jvm) {
    this.jvm = jvm;
    process = jvm.start();
  }

  LineProcess process() {
    return process;
  }

  void restartIfKilled() {
    if (!process.child().isAlive()) {
      process = jvm.start();
      forgottenLines = 0;
    }
  }

  void setTime(Instant time) {
    ask("time " + time);
  }

  /** Returns when each instance has ended a poll that began after this call. */
  static void awaitPolls(List<JobInstance> instances) {
    instances.forEach(instance -> instance.process.send("poll"));
    instances.forEach(JobInstance::reply);
  }

  /** Sets the time, and returns when the job stands at the place. */
  void runUntil(Breakpoints.Place place, Instant time) {
    ask("arm " + place);
    setTime(time);
    awaitOutput("stopped");
  }

  /** Runs a method of {@link CronReports} on Spring's scheduler, and does not wait for it. */
  void trigger(String method) {
    ask("trigger " + method);
  }

  /** The gauge's sample in Prometheus's format. */
  String scrape() {
    return ask("scrape");
  }

  String ask(String command) {
    process.send(command);
    return reply();
  }

  private String reply() {
    return process.await("done ", TIMEOUT).substring("done ".length());
  }

  /** The log and other output since {@link #forgetOutput}. */
  List<String> output() {
    List<String> lines = process.lines();
    return lines.subList(forgottenLines, lines.size());
  }

  void forgetOutput() {
    forgottenLines = process.lines().size();
  }

  boolean hasPrinted(String text) {
    return output().stream().anyMatch(line -> line.contains(text));
  }

  void awaitOutput(String text) {
    Polling.until(
        TIMEOUT, () -> hasPrinted(text), () -> text + " in:\n" + String.join("\n", output()));
  }

  @Override
  public void close() {
    process.close();
  }
}
