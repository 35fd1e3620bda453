package dev.holdfast.verification.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Release;
import dev.holdfast.testing.ReleaseBuild;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.filter.JavadocLikePackageFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiChangeStatus;
import japicmp.model.JApiClass;
import japicmp.model.JApiMethod;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Programs written against each released version still link and compile against the current API,
 * according to japicmp. {@code KotlinApiTest} in {@code holdfast-kotlin} checks the Kotlin API.
 */
@Tag("slow")
class PublicApiTest implements UsesReleases {

  /** The packages whose API must stay compatible. Subpackages are not included. */
  private static final Set<String> PACKAGES =
      Set.of(
          "dev.holdfast",
          "dev.holdfast.etcd",
          "dev.holdfast.guard",
          "dev.holdfast.guard.file",
          "dev.holdfast.guard.jdbc",
          "dev.holdfast.guard.redis",
          "dev.holdfast.guard.spring",
          "dev.holdfast.jdbc",
          "dev.holdfast.micrometer",
          "dev.holdfast.shedlock",
          "dev.holdfast.spi",
          "dev.holdfast.spring",
          "dev.holdfast.spring.boot",
          "dev.holdfast.spring.integration",
          "dev.holdfast.spring.test",
          "dev.holdfast.tck");

  private static final String SAMPLE = "public interface Api { void a(); record R(int x) {} }";

  @TempDir Path folder;

  @ParameterizedTest
  @MethodSource("dev.holdfast.testing.Release#tested")
  void currentApi_isBinaryAndSourceCompatible(Release release) throws Exception {
    List<JApiClass> api =
        compare(Releases.classes(release), ClassPath.modules(), ClassPath.compileLibraries());
    assertThat(api)
        .filteredOn(type -> type.getChangeStatus() != JApiChangeStatus.NEW)
        .extracting(PublicApiTest::packageOf)
        .containsAll(packagesOf(release));
    assertThat(incompatibilities(api)).isEmpty();
  }

  private static List<String> packagesOf(Release release) {
    boolean hasSqlStore = release.isAtLeast(Release.V0_3);
    return PACKAGES.stream()
        .filter(name -> hasSqlStore || !name.equals("dev.holdfast.jdbc"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "public interface Api { record R(int x) {} }",
        "public interface Api { void a(); }",
        "public interface Api { int a(); record R(int x) {} }",
        "public interface Api { void a(); record R(int x, int y) {} }",
        "public interface Api { void a(); void b(); record R(int x) {} }",
        "public interface Api { void a() throws Exception; record R(int x) {} }",
        "interface Api { void a(); record R(int x) {} }"
      })
  void breakingChange_isDetected(String changed) throws IOException {
    assertThat(incompatibilitiesWithSample(changed)).contains("dev.holdfast.Api");
  }

  @Test
  void newDefaultMethod_isAccepted() throws IOException {
    assertThat(incompatibilitiesWithSample(SAMPLE.replace("a();", "a(); default void b() {}")))
        .isEmpty();
  }

  @Test
  void newAnnotationElement_needsADefault() throws IOException {
    Path changed = compile("public @interface Api { int optional() default 0; int required(); }");
    assertThat(
            incompatibilities(
                compare(compile("public @interface Api {}"), List.of(changed), List.of())))
        .contains("required()");
  }

  private String incompatibilitiesWithSample(String changed) throws IOException {
    return incompatibilities(compare(compile(SAMPLE), List.of(compile(changed)), List.of()));
  }

  private Path compile(String source) throws IOException {
    Path classes = Files.createTempDirectory(folder, "sample");
    Path file = Files.writeString(classes.resolve("Api.java"), "package dev.holdfast; " + source);
    ReleaseBuild.compile(List.of(file), List.of(), classes);
    return classes;
  }

  private List<JApiClass> compare(Path released, List<Path> current, List<Path> libraries)
      throws IOException {
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.setOldClassPath(classPath(List.of(released), libraries));
    options.setNewClassPath(classPath(current, libraries));
    PACKAGES.forEach(
        name -> options.getFilters().getIncludes().add(new JavadocLikePackageFilter(name, true)));
    return new JarArchiveComparator(options).compare(jars(List.of(released)), jars(current));
  }

  private static List<String> classPath(List<Path> modules, List<Path> libraries) {
    return Stream.concat(modules.stream(), libraries.stream()).map(Path::toString).toList();
  }

  /** Packs the directories into jars, because japicmp reads only archives. */
  private List<JApiCmpArchive> jars(List<Path> entries) throws IOException {
    List<JApiCmpArchive> jars = new ArrayList<>();
    for (Path entry : entries) {
      Path jar = entry;
      if (Files.isDirectory(entry)) {
        jar = Files.createTempFile(folder, "classes", ".jar");
        String[] arguments = {"c0f", jar.toString(), "-C", entry.toString(), "dev"};
        assertThat(
                ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, arguments))
            .isZero();
      }
      jars.add(new JApiCmpArchive(jar.toFile(), "unversioned"));
    }
    return jars;
  }

  /** japicmp's report on the incompatible classes; empty if there are none. */
  private static String incompatibilities(List<JApiClass> api) {
    // japicmp treats a new annotation element as a new abstract method, even if it has a default.
    api.stream()
        .flatMap(type -> type.getMethods().stream())
        .filter(PublicApiTest::isNewElementWithDefault)
        .forEach(element -> element.getCompatibilityChanges().clear());
    List<JApiClass> broken = new ArrayList<>(api);
    broken.removeIf(type -> type.isBinaryCompatible() && type.isSourceCompatible());
    Options report = Options.newDefault();
    report.setOutputOnlyModifications(true);
    return broken.isEmpty() ? "" : new StdoutOutputGenerator(report, broken).generate();
  }

  private static boolean isNewElementWithDefault(JApiMethod method) {
    return method.getChangeStatus() == JApiChangeStatus.NEW
        && method.getNewMethod().get().getAttribute("AnnotationDefault") != null;
  }

  private static String packageOf(JApiClass type) {
    String name = type.getFullyQualifiedName();
    return name.substring(0, name.lastIndexOf('.'));
  }
}
