package dev.holdfast.guard.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.testing.Examiner.Result;
import dev.holdfast.guard.testing.Oracle.Verdict;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.ReleaseBuild;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;

/**
 * Runs programs in a JVM that has a release, compiled from git history, ahead of today's classes.
 */
record EarlierRelease(Release release) {

  private static final String CORRECT = "correct: ";

  /** All since 0.5, or only the last at CI's size. */
  static List<EarlierRelease> compared() {
    List<EarlierRelease> all =
        Stream.of(Release.values())
            .filter(it -> it.isAtLeast(Release.V0_5))
            .map(EarlierRelease::new)
            .toList();
    return Case.SIZE == Size.CI ? all.subList(all.size() - 1, all.size()) : all;
  }

  @Override
  public String toString() {
    return release.name();
  }

  /**
   * Returns the programs that, with their lock held, behave there as they do unfenced. No site of
   * the cluster may be open.
   */
  List<String> correctPrograms(Cluster cluster, Applications applications, List<Case> cases)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ChildJvm.SHORT_LIVED);
    command.addAll(List.of("-cp", ReleaseBuild.of(release, applications.modules()).classPath()));
    command.add("-Dseed=" + Case.SEED);
    System.getProperties().stringPropertyNames().stream()
        .filter(name -> name.matches("depth|search|generated\\..*"))
        .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
    command.add(EarlierRelease.class.getName());
    command.add(cluster.address());
    command.add(applications.getClass().getName());
    cases.forEach(it -> command.add(it.path()));
    try (LineProcess process = LineProcess.start(toString(), new ProcessBuilder(command))) {
      int status = process.awaitExit(Duration.ofMinutes(5L * cases.size()));
      assertThat(status).as("%s: %s", this, process.errorLines()).isZero();
      return process.lines().stream()
          .filter(line -> line.startsWith(CORRECT))
          .map(line -> line.substring(CORRECT.length()))
          .toList();
    }
  }

  /** The arguments are a cluster's address, the class of the {@link Applications}, and cases. */
  public static void main(String[] arguments) throws ReflectiveOperationException, SQLException {
    // The threads of a half-started application would keep the JVM alive.
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          failure.printStackTrace();
          System.exit(1);
        });
    assertThat(FencedDatabase.class.getResource("FencedDatabase.class").getPath())
        .contains("/target/compat/");
    Applications applications =
        Class.forName(arguments[1]).asSubclass(Applications.class).getConstructor().newInstance();
    try (Sites sites = new Sites(new Cluster(arguments[0]), applications)) {
      for (String path : List.of(arguments).subList(2, arguments.length)) {
        Queue<Integer> programs = new ArrayDeque<>(applications.programs(Case.of(path)));
        while (!programs.isEmpty()) {
          runUntilViolation(sites, Case.of(path), programs);
        }
      }
    }
    System.exit(0);
  }

  /**
   * Only a violation is the release's fault; any other failure ends the JVM. A violation may have
   * leaked connections, so the remaining programs need a new application.
   */
  private static void runUntilViolation(Sites sites, Case subject, Queue<Integer> programs)
      throws SQLException {
    try (Examiner examiner = sites.open(subject)) {
      while (!programs.isEmpty()) {
        Result result = examiner.examine(programs.remove(), false).get(0);
        if (result.verdict() == Verdict.EQUAL) {
          System.out.println(CORRECT + result.program());
        }
      }
    } catch (Examiner.Violation wrongThere) {
      if (subject.traits().has(Trait.REPLICA)) {
        sites.discard();
      }
    }
  }
}
