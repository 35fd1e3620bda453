package dev.holdfast.verification.redisson;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A child JVM that runs {@link InstanceMain}, an application that locks with Redisson or Holdfast
 * on command.
 */
record InstanceProcess(LineProcess process) implements AutoCloseable {

  static final Duration WAIT = Duration.ofMinutes(1);
  static final String LONG_TIMEOUTS = "?timeout=30s&connectTimeout=1m&ttl=10m";
  static final String REDISSON_LAYOUT = LONG_TIMEOUTS + "&layout=redisson";

  /**
   * Starts a JVM with the given major version of Redisson, whose jars the Maven build has copied to
   * {@code target/redisson}.
   */
  static InstanceProcess withRedisson(int major) {
    return start(
        String.join(
            File.pathSeparator, "target/redisson/" + major + "/*", "target/redisson/lib/*", ""));
  }

  static InstanceProcess withHoldfast() {
    return start("");
  }

  private static InstanceProcess start(String libraries) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ChildJvm.SHORT_LIVED);
    command.addAll(List.of("-cp", libraries + System.getProperty("java.class.path")));
    command.add(InstanceMain.class.getName());
    return new InstanceProcess(LineProcess.start("instance", new ProcessBuilder(command)));
  }

  String call(String command) {
    process.send(command);
    return awaitReply();
  }

  String awaitReply() {
    return process.await(line -> line.startsWith("= "), WAIT).substring(2);
  }

  @Override
  public void close() {
    process.close();
  }
}
