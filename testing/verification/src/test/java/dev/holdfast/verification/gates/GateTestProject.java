package dev.holdfast.verification.gates;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A copy of this project's build configuration with generated modules: one valid module, and for
 * each build check ({@link Gate}) a module that violates it.
 */
final class GateTestProject {

  static final String GOOD_MODULE = "good";

  private static final Path REPOSITORY_ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final long BUILD_TIMEOUT_MINUTES = 5;

  private final Path root;

  private GateTestProject(Path root) {
    this.root = root;
  }

  static GateTestProject create(Path root) throws IOException {
    GateTestProject project = new GateTestProject(root);
    project.copyBuild();
    project.addModule(
        GOOD_MODULE,
        Gate.VALID_CODE,
        List.of("org.apache.zookeeper:zookeeper", "io.netty:netty-handler:${netty.version}"));
    for (Gate gate : Gate.values()) {
      project.addModule(gate.module(), gate.violatingCode(), gate.dependencies());
    }
    return project;
  }

  /** Compiles the modules as the default run of {@code dev/test} does; returns Maven's output. */
  String compileUnchecked(Gate... gates) throws IOException, InterruptedException {
    for (Gate gate : gates) {
      Path target = Files.createDirectories(root.resolve(gate.module()).resolve("target"));
      Files.createFile(target.resolve("unchecked"));
    }
    String modules = Arrays.stream(gates).map(Gate::module).collect(joining(","));
    return maven("-P!static-checks,!recheck", "-pl", modules, "compile");
  }

  /** Builds all modules, continuing after failures, and returns Maven's output. */
  String build() throws IOException, InterruptedException {
    return maven("--fail-at-end", "verify");
  }

  private String maven(String... arguments) throws IOException, InterruptedException {
    Path log = root.resolve("build.log");
    ProcessBuilder builder =
        new ProcessBuilder(
            System.getProperty("maven.home") + "/bin/mvn",
            "-B",
            "-ntp",
            "-Dmaven.repo.local=" + System.getProperty("maven.repo.local"));
    builder.command().addAll(List.of(arguments));
    Process maven =
        builder
            .directory(root.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      if (!maven.waitFor(BUILD_TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
        throw new AssertionError("The build timed out. " + Files.readString(log));
      }
    } finally {
      maven.destroyForcibly();
    }
    return Files.readString(log);
  }

  private void copyBuild() throws IOException {
    String modules =
        Stream.concat(
                Stream.of("holdfast-bom", GOOD_MODULE),
                Arrays.stream(Gate.values()).map(Gate::module))
            .map(module -> "    <module>" + module + "</module>\n")
            .collect(joining("", "<modules>\n", "  </modules>"));
    String pom =
        Files.readString(REPOSITORY_ROOT.resolve("pom.xml"))
            .replaceFirst("(?s)<modules>.*?</modules>", Matcher.quoteReplacement(modules));
    Files.writeString(root.resolve("pom.xml"), pom);
    for (String folder : List.of(".mvn", "dev/checks")) {
      Files.createDirectories(root.resolve(folder));
      try (Stream<Path> files = Files.list(REPOSITORY_ROOT.resolve(folder))) {
        for (Path file : files.toList()) {
          Files.copy(file, root.resolve(folder).resolve(file.getFileName()));
        }
      }
    }
    Files.createDirectories(root.resolve("holdfast-bom"));
    Files.copy(
        REPOSITORY_ROOT.resolve("holdfast-bom/pom.xml"), root.resolve("holdfast-bom/pom.xml"));
  }

  private void addModule(String module, String classBody, List<String> dependencies)
      throws IOException {
    String packageName = "dev.holdfast.trial";
    Path sources = root.resolve(module).resolve("src/main/java/dev/holdfast/trial");
    Files.createDirectories(sources);
    Files.writeString(
        sources.resolve("package-info.java"),
        """
        /** A trial. */
        @org.jspecify.annotations.NullMarked
        package %s;
        """
            .formatted(packageName));
    Files.writeString(
        sources.resolve("Trial.java"),
        """
        package %s;

        /** A trial. */
        public final class Trial {

          private Trial() {}

        %s}
        """
            .formatted(packageName, classBody.indent(2)));
    Files.writeString(
        root.resolve(module).resolve("pom.xml"),
        """
        <project xmlns="http://maven.apache.org/POM/4.0.0">
          <modelVersion>4.0.0</modelVersion>
          <parent>
            <groupId>dev.holdfast</groupId>
            <artifactId>holdfast-parent</artifactId>
            <version>%s</version>
          </parent>
          <artifactId>%s</artifactId>
          <properties>
            <doclint.packages>%s</doclint.packages>
            <injected.time.skip>false</injected.time.skip>
            <downgrade.skip>false</downgrade.skip>
            <convergence.skip>%s</convergence.skip>
          </properties>
          <dependencies>
            %s%s
          </dependencies>
        </project>
        """
            .formatted(
                projectVersion(),
                module,
                packageName,
                // The convergence check would reject this module first.
                module.equals(Gate.NO_DOWNGRADE.module()),
                dependency("org.jspecify:jspecify"),
                dependencies.stream().map(GateTestProject::dependency).collect(joining())));
  }

  private String projectVersion() throws IOException {
    return Pattern.compile("(?m)^  <version>(.*)</version>")
        .matcher(Files.readString(root.resolve("pom.xml")))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  private static String dependency(String coordinates) {
    String[] parts = coordinates.split(":", -1);
    String version = parts.length > 2 ? "<version>" + parts[2] + "</version>" : "";
    return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>%s</dependency>"
        .formatted(parts[0], parts[1], version);
  }
}
