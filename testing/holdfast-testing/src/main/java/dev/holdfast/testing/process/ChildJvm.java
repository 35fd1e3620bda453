package dev.holdfast.testing.process;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs a main class in a separate JVM with this JVM's class path.
 *
 * <pre>{@code
 * try (LineProcess worker = ChildJvm.of(Worker.class, uri).start()) {
 *   worker.send("lock");
 *   worker.await("held ", Duration.ofSeconds(10));
 *   worker.pause();
 * }
 * }</pre>
 */
public final class ChildJvm {

  /** This JVM's option for huge pages, if it has one. Not every platform accepts it. */
  public static final List<String> HUGE_PAGES =
      ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
          .filter("-XX:+UseTransparentHugePages"::equals)
          .toList();

  /** A class archive must be built with the same setting, or the JVM reports a mismatch. */
  static final String NATIVE_ACCESS = "--enable-native-access=ALL-UNNAMED";

  /**
   * Options that save CPU time in a JVM that lives for seconds. Like the CLI's start script, they
   * also permit what Netty and JNA do, about which the JVM would warn on standard error.
   */
  public static final List<String> SHORT_LIVED =
      Stream.concat(
              HUGE_PAGES.stream(),
              Stream.of(
                  "-XX:+UseSerialGC",
                  "-XX:TieredStopAtLevel=1",
                  "-XX:CompileThresholdScaling=3",
                  "-XX:-UsePerfData",
                  "-XX:+UnlockDiagnosticVMOptions",
                  "-XX:-BytecodeVerificationRemote",
                  NATIVE_ACCESS,
                  "--sun-misc-unsafe-memory-access=allow",
                  "-Dio.lettuce.core.jfr=false"))
          .toList();

  private final Class<?> main;
  private final List<String> arguments;
  private final List<String> options = new ArrayList<>();
  private final Map<String, String> environment = new HashMap<>();
  private boolean usesClassArchive;

  private ChildJvm(Class<?> main, List<String> arguments) {
    this.main = main;
    this.arguments = arguments;
  }

  /** Returns a builder for a JVM that runs the given main class. */
  public static ChildJvm of(Class<?> main, String... arguments) {
    return new ChildJvm(main, List.of(arguments));
  }

  /** Adds JVM options, such as {@code -Xmx64m}. */
  public ChildJvm options(String... jvmOptions) {
    options.addAll(List.of(jvmOptions));
    return this;
  }

  /**
   * Speeds up the start with a class-data archive ({@link ClassArchive}), which pays off if a
   * module starts ten child JVMs or more.
   */
  public ChildJvm withClassArchive() {
    usesClassArchive = true;
    return this;
  }

  /** Adds a variable to the inherited environment. */
  public ChildJvm environment(String name, String value) {
    environment.put(name, value);
    return this;
  }

  /** Starts the JVM. It is killed when this JVM exits. */
  public LineProcess start() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(SHORT_LIVED);
    command.addAll(options);
    command.addAll(
        usesClassArchive
            ? ClassArchive.options()
            : List.of("-cp", System.getProperty("java.class.path")));
    command.add(main.getName());
    command.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    return LineProcess.start(main.getSimpleName(), builder);
  }
}
