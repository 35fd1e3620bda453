package dev.holdfast.spring.cases;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A job that injects itself, in a module that is open only to Spring. */
@Tag("full")
class CycleInModuleTest {

  private static final String SPRING_JAR =
      ".*(spring-(aop|beans|context|core|expression|jcl)|commons-logging)-[\\d.]+jar";

  private static final String MODULE =
      """
      module app {
        requires spring.context;
        requires spring.beans;
        requires java.se;
        %s
        opens app to spring.aop, spring.beans, spring.context, spring.core;
      }
      """;

  private static final String JOB =
      """
      package app;
      import dev.holdfast.LockClient;
      import dev.holdfast.spring.*;
      import org.springframework.beans.factory.annotation.Autowired;
      import org.springframework.context.annotation.*;
      import org.springframework.scheduling.annotation.*;
      import org.springframework.scheduling.config.ScheduledTaskHolder;

      @EnableLocked @EnableScheduling
      public class Job {
        @Autowired Job self;

        @Scheduled(initialDelay = 86_400_000, fixedDelay = 86_400_000) @Locked("job")
        public void run() {
          System.out.println("locked: " + Locks.currentLease().isPresent());
        }

        public static void main(String[] arguments) {
          try (var context = new AnnotationConfigApplicationContext()) {
            context.registerBean(LockClient.class, () -> LockClient.connect("memory://job"));
            context.register(Job.class);
            context.refresh();
            context.getBean(ScheduledTaskHolder.class).getScheduledTasks()
                .forEach(it -> it.getTask().getRunnable().run());
          }
        }
      }
      """;

  @ParameterizedTest
  @ValueSource(strings = {"", "requires jdk.unsupported;"})
  void job_runsUnderItsLock(String directive, @TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("module-info.java"), MODULE.formatted(directive));
    Files.writeString(directory.resolve("Job.java"), JOB);
    run(directory, "javac", "-proc:none", "-d", "out", "module-info.java", "Job.java");
    assertThat(run(directory, "java", "--add-modules=ALL-MODULE-PATH", "-m", "app/app.Job"))
        .contains("locked: true");
  }

  private static String run(Path directory, String tool, String... arguments) throws Exception {
    String classPath = System.getProperty("java.class.path");
    String modulePath =
        Stream.of(classPath.split(File.pathSeparator, -1))
            .filter(it -> it.matches(SPRING_JAR))
            .collect(joining(File.pathSeparator, "out" + File.pathSeparator, ""));
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", tool).toString());
    command.addAll(List.of("-cp", classPath, "-p", modulePath, "--add-reads=app=ALL-UNNAMED"));
    command.addAll(List.of(arguments));
    Path log = directory.resolve(tool + ".log");
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, MINUTES)).isTrue();
      String output = Files.readString(log);
      assertThat(process.exitValue()).as("%s", output).isZero();
      return output;
    } finally {
      process.destroyForcibly();
    }
  }
}
