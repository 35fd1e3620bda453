package dev.holdfast.verification.compat;

import dev.holdfast.testing.Release;
import dev.holdfast.testing.ReleaseBuild;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The builds of the releases that this package compares with: their libraries and TCK's API. */
final class Releases {

  /** The modules that every release has. */
  private static final List<String> MODULES =
      List.of(
          "holdfast-core",
          "holdfast-etcd",
          "holdfast-guard",
          "holdfast-micrometer",
          "holdfast-redis",
          "holdfast-shedlock",
          "holdfast-spring",
          "holdfast-spring-boot-starter-test",
          "holdfast-spring-integration");

  private static final String TCK_API = "holdfast-tck/src/main/java/dev/holdfast/tck/*.java";

  private Releases() {}

  static void build(Release release) throws IOException {
    of(release).build(ClassPath.compileLibraries());
  }

  /** Returns the folder of a release's classes, in a test that implements {@link UsesReleases}. */
  static Path classes(Release release) {
    return of(release).classes();
  }

  private static ReleaseBuild of(Release release) {
    List<String> modules = new ArrayList<>(MODULES);
    if (release.isAtLeast(Release.V0_2)) {
      modules.add("holdfast-zookeeper");
    }
    if (release.isAtLeast(Release.V0_3)) {
      modules.add("holdfast-jdbc");
    }
    return ReleaseBuild.of(release, modules).with(TCK_API);
  }
}
