package dev.holdfast.guard.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.testing.Examiner.Result;
import dev.holdfast.guard.testing.Limits.Limit;
import dev.holdfast.guard.testing.Oracle.Verdict;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.springframework.util.FileSystemUtils;

/**
 * Runs programs in a JVM that has a release, compiled from git history, ahead of today's classes.
 */
record EarlierRelease(Release release) {

  /** The Hibernate that its Spring module compiles against. Boot 3 has it on the class path. */
  private static final Path LIBRARIES = Path.of("target/compat/lib");

  private static final String CORRECT = "correct: ";
  private static final String REFUSED = "refused: ";

  // Guarded by EarlierRelease.class.
  private static final Map<Release, String> CLASS_PATHS = new EnumMap<>(Release.class);

  /** The last release, or all since 0.5 in a full run. */
  static List<EarlierRelease> compared() {
    return Release.tested().stream()
        .filter(it -> it.isAtLeast(Release.V0_5))
        .map(EarlierRelease::new)
        .toList();
  }

  @Override
  public String toString() {
    return release.name();
  }

  /** Whether docs/compatibility.md lists this failure as a known break since this release. */
  boolean isKnownBreak(Result failed) {
    Traits traits = Case.of(failed.program()).traits();
    boolean hidesPool = traits.has(Trait.AUTO_COMMIT_OFF) && !traits.has(Trait.POOL_IS_BEAN);
    return release == Release.V0_5
        && (failed.limit() == Limit.UNCHECKABLE_SCRIPT
            || (failed.limit() == Limit.KEPT_SNAPSHOT_CONFLICT && hidesPool));
  }

  /** Returns the programs that, with their lock held, behave there as they do unfenced. */
  List<String> correctPrograms(Applications applications, List<Case> cases) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ChildJvm.SHORT_LIVED);
    command.addAll(
        List.of("-cp", classPath(release, applications.modules()), "-Dseed=" + Case.SEED));
    System.getProperties().stringPropertyNames().stream()
        .filter(name -> name.matches("depth|generated\\..*"))
        .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
    command.add(EarlierRelease.class.getName());
    command.add(applications.getClass().getName());
    cases.forEach(it -> command.add(it.path()));
    List<String> lines = run(command, Duration.ofMinutes(5L * cases.size()));
    if (Case.ONLY.isEmpty()) {
      assertThat(lines)
          .as("%s has run programs", this)
          .anyMatch(line -> line.startsWith(CORRECT) || line.startsWith(REFUSED));
    }
    return lines.stream()
        .filter(line -> line.startsWith(CORRECT))
        .map(line -> line.substring(CORRECT.length()))
        .toList();
  }

  /** The arguments are the class of the {@link Applications}, and the paths of the cases. */
  public static void main(String[] arguments) throws ReflectiveOperationException {
    assertThat(FencedDatabase.class.getResource("FencedDatabase.class").getPath())
        .contains("/target/compat/");
    Applications applications =
        Class.forName(arguments[0]).asSubclass(Applications.class).getConstructor().newInstance();
    try (Sites sites = new Sites(applications)) {
      for (String path : List.of(arguments).subList(1, arguments.length)) {
        Queue<Integer> programs = new ArrayDeque<>(applications.programs(Case.of(path)));
        while (!programs.isEmpty()) {
          runUntilFailure(sites, Case.of(path), programs);
        }
      }
    }
    System.exit(0);
  }

  /** A failure may have leaked connections, so the remaining programs need a new application. */
  private static void runUntilFailure(Sites sites, Case subject, Queue<Integer> programs) {
    try (Examiner examiner = sites.open(subject)) {
      while (!programs.isEmpty()) {
        Result result = examiner.examine(programs.element(), false).get(0);
        programs.remove();
        String label = result.verdict() == Verdict.EQUAL ? CORRECT : REFUSED;
        System.out.println(label + result.program());
      }
    } catch (SQLException | RuntimeException | AssertionError wrongThere) {
      programs.poll();
      if (subject.traits().has(Trait.REPLICA)) {
        sites.discard();
      }
    }
  }

  private static synchronized String classPath(Release release, List<String> modules)
      throws IOException {
    if (!CLASS_PATHS.containsKey(release)) {
      Path folder =
          Path.of("target/compat", release.name(), "" + ProcessHandle.current().pid())
              .toAbsolutePath();
      compile(release, modules, folder);
      List<String> entries = new ArrayList<>(List.of(folder.resolve("classes").toString()));
      modules.forEach(it -> entries.add(folder.resolve(it + "/src/main/resources").toString()));
      entries.add(System.getProperty("java.class.path"));
      CLASS_PATHS.put(release, String.join(File.pathSeparator, entries));
    }
    return CLASS_PATHS.get(release);
  }

  private static void compile(Release release, List<String> modules, Path folder)
      throws IOException {
    FileSystemUtils.deleteRecursively(folder);
    String archive = Files.createDirectories(folder).resolve("sources.tar").toString();
    String root = run(List.of("git", "rev-parse", "--show-toplevel"), Duration.ofMinutes(1)).get(0);
    List<String> git = new ArrayList<>(List.of("git", "-C", root, "archive", "-o", archive));
    git.add(release.commit());
    modules.forEach(it -> git.add(it + "/src/main"));
    run(git, Duration.ofMinutes(1));
    run(List.of("tar", "-xf", archive, "-C", folder.toString()), Duration.ofMinutes(1));
    List<String> libraries = new ArrayList<>(files(LIBRARIES, ".jar"));
    libraries.add(System.getProperty("java.class.path"));
    List<String> arguments = new ArrayList<>(files(folder, ".java"));
    arguments.addAll(List.of("-proc:none", "-parameters", "-encoding", "UTF-8"));
    arguments.addAll(List.of("-cp", String.join(File.pathSeparator, libraries)));
    arguments.addAll(List.of("-d", folder.resolve("classes").toString()));
    var errors = new ByteArrayOutputStream();
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertThat(status).as("%s", errors).isZero();
  }

  private static List<String> files(Path folder, String suffix) throws IOException {
    try (Stream<Path> files = Files.exists(folder) ? Files.walk(folder) : Stream.empty()) {
      return files
          .map(Path::toString)
          .filter(it -> it.endsWith(suffix) && !it.endsWith("module-info.java"))
          .toList();
    }
  }

  private static List<String> run(List<String> command, Duration timeout) {
    try (LineProcess process = LineProcess.start(command.get(0), new ProcessBuilder(command))) {
      int status = process.awaitExit(timeout);
      assertThat(status).as("%s: %s", command.get(0), process.errorLines()).isZero();
      return process.lines();
    }
  }
}
