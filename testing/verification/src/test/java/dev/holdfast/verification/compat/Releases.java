package dev.holdfast.verification.compat;

import dev.holdfast.testing.Release;
import dev.holdfast.testing.ReleaseBuild;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The build of the release that this package compares with. */
final class Releases {

  private static final List<String> MODULES =
      List.of(
          "holdfast-core",
          "holdfast-etcd",
          "holdfast-guard",
          "holdfast-jdbc",
          "holdfast-micrometer",
          "holdfast-redis",
          "holdfast-shedlock",
          "holdfast-spring",
          "holdfast-spring-boot-starter-test",
          "holdfast-spring-integration",
          "holdfast-zookeeper");

  private Releases() {}

  static void build(Release release) throws IOException {
    of(release).build(ClassPath.compileLibraries());
  }

  /** Returns the folder of a release's classes, in a test that implements {@link UsesReleases}. */
  static Path classes(Release release) {
    return of(release).classes();
  }

  private static ReleaseBuild of(Release release) {
    return ReleaseBuild.of(release, MODULES);
  }
}
