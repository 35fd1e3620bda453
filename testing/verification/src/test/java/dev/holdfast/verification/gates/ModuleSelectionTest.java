package dev.holdfast.verification.gates;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code dev/select-modules}, which resolves {@code -pl} and {@code --changed}. */
class ModuleSelectionTest {

  private static final String SCRIPT =
      Path.of("../../dev/select-modules").toAbsolutePath().toString();

  private static final String DOCS_TESTS =
      "-Dtest=dev/holdfast/verification/architecture/*Test,dev/holdfast/verification/docs/*Test";

  @TempDir Path root;

  private record Result(int exitCode, String output) {}

  @BeforeEach
  void createProject() throws Exception {
    write("pom.xml", "");
    write("core/pom.xml", "");
    write(
        "core/src/test/java/x/PageTest.java", "ProjectFiles.path(\"docs/a\").resolve(\"one.md\")");
    write("core/src/test/java/x/Contract.java", "ManualPage.read(\"docs/two.md\")");
    write("core/src/test/java/x/SubTest.java", "extends Contract");
    write("stores/redis/pom.xml", "<artifactId>core</artifactId>");
    write("stores/redis/Old.java", "");
    write("stores/redis2/pom.xml", "");
    write("stores/shared/pom.xml", "<artifactId>redis2</artifactId>");
    write("examples/shop/pom.xml", "<artifactId>redis</artifactId>");
    write("testing/verification/pom.xml", "");
    commit();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          quick | redis | stores/redis
          quick | :core,./stores/redis/,shop | core examples/shop stores/redis
          quick | core,redis,!core | stores/redis
          quick | !redis2,!shared | core stores/redis testing/verification
          ci | !redis2,!shared,!verification | core examples/shop stores/redis
          """)
  void list_selectsOnlyItsModules(String depth, String list, String folders) throws Exception {
    assertSelects(folders, depth, list);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          quick | core/New.java | core stores/redis testing/verification
          ci | core/New.java | core examples/shop stores/redis testing/verification
          quick | stores/redis/Old.java | stores/redis testing/verification
          quick | stores/redis2/New.java | stores/redis2 stores/shared testing/verification
          ci | dev/chaos | testing/verification
          quick | pom.xml | core stores/redis stores/redis2 stores/shared testing/verification
          """)
  void changedFile_selectsItsModuleAndTheDependents(String depth, String file, String folders)
      throws Exception {
    write(file, "changed");
    assertSelects(folders, depth, "", "HEAD");
  }

  @ParameterizedTest
  @CsvSource({"PAGE.md", "core/PAGE.md", "docs/b/one.md", "docs/picture.svg"})
  void changedPage_selectsOnlyTheTestsOfTheDocs(String page) throws Exception {
    write(page, "changed");
    assertSelects(DOCS_TESTS + " testing/verification", "ci", "", "HEAD");
  }

  @ParameterizedTest
  @CsvSource({"docs/a/one.md, x/PageTest", "docs/two.md, x/SubTest"})
  void changedPage_selectsTheTestsThatReadIt(String page, String test) throws Exception {
    write(page, "changed");
    assertSelects(DOCS_TESTS + "," + test + " core testing/verification", "ci", "", "HEAD");
  }

  @Test
  void changedPage_doesNotNarrowAnotherSelection() throws Exception {
    write("docs/two.md", "changed");
    assertSelects("core stores/redis testing/verification", "quick", "redis", "HEAD");
    write("stores/redis/Old.java", "changed");
    assertSelects("core stores/redis testing/verification", "quick", "", "HEAD");
  }

  @Test
  void defaultRun_leavesOutTheOmittedModules() throws Exception {
    write("dev/checks/omitted-modules.txt", "# A comment.\nverification\n\nredis2\n");
    assertSelects("core stores/redis stores/shared", "default", "");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          quick | boot4 | testing/spring/boot4
          quick | boot3 | testing/spring/boot3
          quick | spring | testing/spring testing/spring/boot4 testing/spring/libraries
          ci | spring,!libraries | testing/spring testing/spring/boot3 testing/spring/boot4
          """)
  void nestedModule_isSelectedByItsNameOrItsFolder(String depth, String list, String folders)
      throws Exception {
    commitSpringModules();
    assertSelects(folders, depth, list);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          src/test/New.java | testing/spring testing/spring/boot3 testing/spring/boot4
          boot4/src/test/New.java | testing/spring/boot4
          libraries/src/test/New.java | testing/spring/libraries
          """)
  void changedSpringTest_selectsTheModulesThatRunIt(String file, String folders) throws Exception {
    commitSpringModules();
    write("testing/spring/" + file, "changed");
    assertSelects(folders + " testing/verification", "ci", "", "HEAD");
  }

  @Test
  void changedPage_selectsAModuleThatRunsItsSharedReader() throws Exception {
    commitSpringModules();
    write("docs/three.md", "changed");
    assertSelects(
        DOCS_TESTS + ",y/SharedTest testing/spring/boot4 testing/verification", "ci", "", "HEAD");
  }

  private void commitSpringModules() throws Exception {
    write("testing/spring/pom.xml", "");
    write("testing/spring/src/test/java/y/SharedTest.java", "ManualPage.read(\"docs/three.md\")");
    write("testing/spring/boot3/pom.xml", "<artifactId>spring</artifactId>");
    write("testing/spring/boot4/pom.xml", "<artifactId>spring</artifactId>");
    write("testing/spring/libraries/pom.xml", "");
    commit();
  }

  private void commit() throws Exception {
    String commit = "git -c user.name=test -c user.email=test@example.invalid commit -q -m test";
    assertThat(run("sh", "-c", "git init -q && git add -A && " + commit).exitCode()).isZero();
  }

  @Test
  void noChange_selectsNothing() throws Exception {
    assertSelects("", "quick", "", "HEAD");
  }

  @ParameterizedTest
  @CsvSource({"rediss, '', no module 'rediss'", "!cor, '', no module 'cor'", "'', mian, 'mian'"})
  void unknownName_fails(String list, String commit, String message) throws Exception {
    Result result = run(SCRIPT, "quick", list, commit);
    assertThat(result.exitCode()).isOne();
    assertThat(result.output()).contains(message);
  }

  private void assertSelects(String folders, String depth, String list) throws Exception {
    assertSelects(folders, depth, list, "");
  }

  private void assertSelects(String folders, String depth, String list, String commit)
      throws Exception {
    Result result = run(SCRIPT, depth, list, commit);
    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(String.join(" ", result.output().lines().sorted().toList())).isEqualTo(folders);
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text);
  }

  private Result run(String... command) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(List.of(command)).directory(root.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }
}
