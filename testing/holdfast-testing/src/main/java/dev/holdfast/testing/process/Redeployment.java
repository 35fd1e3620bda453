package dev.holdfast.testing.process;

import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;

/**
 * Plays a servlet container in a child JVM. A thread that stays alive uses and closes a client from
 * a class loader of its own, which must then be collected.
 */
public final class Redeployment {

  private static final int DEPLOYMENTS = 2;
  private static final int COLLECTIONS_MAX = 150;

  private Redeployment() {}

  /**
   * Asserts that no class loader outlives its client.
   *
   * @param sharedPackages the packages that the container loads, such as those of a JDBC driver
   */
  public static void assertLeavesNoClassLoader(String uri, String... sharedPackages) {
    try (LineProcess container =
        ChildJvm.of(Redeployment.class, uri, String.join(",", sharedPackages))
            .options("-XX:SoftRefLRUPolicyMSPerMB=0")
            .start()) {
      String result = container.await("reachable ", Duration.ofMinutes(2));
      if (!result.startsWith("reachable []")) {
        throw new AssertionError(result);
      }
    }
  }

  /** Takes the address and the shared packages, and prints which deployments remain reachable. */
  public static void main(String[] arguments) throws Exception {
    List<String> shared = arguments[1].isEmpty() ? List.of() : List.of(arguments[1].split(",", -1));
    if (!shared.isEmpty()) {
      // Loads the drivers, as a container does when it starts.
      var _ = DriverManager.getDrivers();
    }
    List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
    for (int i = 0; i < DEPLOYMENTS; i++) {
      loaders.add(deploy("deployment " + i, arguments[0], shared));
    }
    for (int i = 0; i < COLLECTIONS_MAX && !reachable(loaders).isEmpty(); i++) {
      System.gc();
      LockSupport.parkNanos(100_000_000);
    }
    System.out.println(
        "reachable "
            + reachable(loaders)
            + " with threads "
            + Thread.getAllStackTraces().keySet().stream().map(Thread::getName).toList());
  }

  private static List<String> reachable(List<WeakReference<ClassLoader>> loaders) {
    return loaders.stream()
        .map(WeakReference::get)
        .filter(Objects::nonNull)
        .map(ClassLoader::getName)
        .toList();
  }

  private static WeakReference<ClassLoader> deploy(String name, String uri, List<String> shared)
      throws Exception {
    List<URL> classPath = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      classPath.add(Path.of(entry).toUri().toURL());
    }
    Thread thread = Thread.currentThread();
    ClassLoader original = thread.getContextClassLoader();
    try (URLClassLoader loader =
        new URLClassLoader(name, classPath.toArray(URL[]::new), new SharedLoader(shared))) {
      thread.setContextClassLoader(loader);
      Class<?> type = loader.loadClass("dev.holdfast.LockClient");
      try (AutoCloseable client =
          (AutoCloseable) type.getMethod("connect", String.class).invoke(null, uri)) {
        Lock lock = (Lock) type.getMethod("lock", String.class).invoke(client, "job");
        for (int i = 0; i < 3; i++) {
          if (!lock.tryLock()) {
            throw new AssertionError("The lock is not free");
          }
          lock.unlock();
        }
      }
      return new WeakReference<>(loader);
    } finally {
      thread.setContextClassLoader(original);
    }
  }

  /** Offers the JDK and the shared packages. */
  private static final class SharedLoader extends ClassLoader {

    private final List<String> packages;

    SharedLoader(List<String> packages) {
      super(getPlatformClassLoader());
      this.packages = packages;
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      return packages.stream().anyMatch(name::startsWith)
          ? getSystemClassLoader().loadClass(name)
          : super.findClass(name);
    }
  }
}
