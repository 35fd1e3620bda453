package dev.holdfast.verification.compat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.Release;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Driver;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/**
 * The Holdfast versions that compatibility tests run side by side. Each released version has a
 * class loader that sees no current module; proxies expose its objects through the current
 * interfaces. Arguments to the proxies' methods must be JDK types.
 */
record Version(String name) {

  static final Version CURRENT = new Version("CURRENT");

  private static final List<Class<?>> PROXIED_TYPES =
      List.of(
          DistributedCountDownLatch.class,
          DistributedLock.class,
          DistributedReadWriteLock.class,
          DistributedSemaphore.class,
          Lease.class,
          LockClient.class,
          Permits.class,
          Depositor.class,
          GroupMember.class,
          GuardedWrites.class);

  // Guarded by Version.class.
  private static final Map<Release, ClassLoader> LOADERS = new EnumMap<>(Release.class);

  static Version of(Release release) {
    return new Version(release.name());
  }

  /** Parses {@code CURRENT} or the name of a release. JUnit converts arguments with it too. */
  static Version valueOf(String name) {
    return name.equals(CURRENT.name) ? CURRENT : of(Release.valueOf(name));
  }

  /** The {@linkplain Release#tested releases} that this run mixes with the current version. */
  static Stream<Version> testedReleases() {
    return Release.tested().stream().map(Version::of);
  }

  /**
   * The oldest and the newest tested release that meets a condition, for a test that takes seconds
   * per release. A search also has those in between.
   */
  static Stream<Version> oldestAndNewest(Predicate<Version> condition) {
    List<Version> all = testedReleases().filter(condition).toList();
    return Depth.isSearch() || all.size() <= 2
        ? all.stream()
        : Stream.of(all.get(0), all.get(all.size() - 1));
  }

  /**
   * The releases whose behaviour the {@linkplain #candidate candidate} must match: the tested ones
   * from 0.5 on, or the one in the system property {@code compare.baseline}, such as {@code V0_5}.
   */
  static Stream<Version> baselines() {
    String chosen = System.getProperty("compare.baseline");
    return chosen != null
        ? Stream.of(valueOf(chosen))
        : testedReleases().filter(release -> release.isAtLeast(Release.V0_5));
  }

  /** The current version, or the one in the system property {@code compare.candidate}. */
  static Version candidate() {
    return valueOf(System.getProperty("compare.candidate", CURRENT.name));
  }

  /** Each tested release from {@code oldest} on, paired with the current version in both orders. */
  static Stream<List<Version>> pairsSince(Release oldest) {
    return testedReleases()
        .filter(release -> release.isAtLeast(oldest))
        .flatMap(release -> Stream.of(List.of(release, CURRENT), List.of(CURRENT, release)));
  }

  /** The arguments of a test for each store and {@linkplain #pairsSince pair of versions}. */
  static Stream<Arguments> pairsOn(List<?> stores, Release oldest) {
    return stores.stream()
        .flatMap(
            store -> pairsSince(oldest).map(pair -> Arguments.of(store, pair.get(0), pair.get(1))));
  }

  /** Returns the release that this version is built from. Throws for {@link #CURRENT}. */
  Release release() {
    return Release.valueOf(name);
  }

  boolean isAtLeast(Release oldest) {
    return equals(CURRENT) || release().isAtLeast(oldest);
  }

  @Override
  public String toString() {
    return name;
  }

  LockClient connect(String uri) throws Exception {
    Method connect = load(LockClient.class).getMethod("connect", String.class);
    return (LockClient) call(() -> connect.invoke(null, uri));
  }

  LockClient connect(String uri, String previousUri) throws Exception {
    Object builder = load(LockClient.class).getMethod("builder", String.class).invoke(null, uri);
    builder.getClass().getMethod("previousStore", String.class).invoke(builder, previousUri);
    return (LockClient) call(() -> builder.getClass().getMethod("connect").invoke(builder));
  }

  /** Creates a depositor that is linked against this version. */
  Depositor depositor(Class<? extends Depositor> type, String databaseUrl, String storeUri)
      throws Exception {
    Constructor<?> constructor = load(type).getConstructor(String.class, String.class);
    return (Depositor) call(() -> constructor.newInstance(databaseUrl, storeUri));
  }

  /** Connects a client of this version, which can then join a partition group. */
  GroupMember groupMember(String storeUri) throws Exception {
    Constructor<?> constructor = load(GroupMember.Linked.class).getConstructor(String.class);
    return (GroupMember) call(() -> constructor.newInstance(storeUri));
  }

  /** Makes a reflective call into this version, and proxies its result. */
  private Object call(Callable<Object> invocation) throws Exception {
    Thread thread = Thread.currentThread();
    ClassLoader originalLoader = thread.getContextClassLoader();
    // Spring and the Redis driver load classes through the context class loader, which the driver's
    // threads inherit.
    thread.setContextClassLoader(load(LockClient.class).getClassLoader());
    try {
      return proxyIfNeeded(invocation.call());
    } finally {
      thread.setContextClassLoader(originalLoader);
    }
  }

  GuardedWrites guards() throws Exception {
    return (GuardedWrites)
        proxyIfNeeded(load(GuardedWrites.Linked.class).getConstructor().newInstance());
  }

  /** Loads this version's class with the same name as the given one. */
  Class<?> load(Class<?> type) {
    try {
      return equals(CURRENT) ? type : loaderOf(release()).loadClass(type.getName());
    } catch (IOException | ClassNotFoundException failure) {
      throw new IllegalStateException("Cannot load " + type + " of " + this, failure);
    }
  }

  private static synchronized ClassLoader loaderOf(Release release) throws IOException {
    if (!LOADERS.containsKey(release)) {
      List<Path> entries = new ArrayList<>(List.of(Releases.classes(release), ClassPath.tests()));
      entries.addAll(ClassPath.libraries());
      List<URL> urls = new ArrayList<>();
      for (Path entry : entries) {
        urls.add(entry.toUri().toURL());
      }
      ClassLoader loader =
          new URLClassLoader(
              release.name(), urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
      // DriverManager offers a class only the drivers of its own loader. Loading registers them.
      ServiceLoader.load(Driver.class, loader).forEach(driver -> {});
      LOADERS.put(release, loader);
    }
    return LOADERS.get(release);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The proxy's caller gets the future.
  private Object proxyIfNeeded(Object value) {
    if (equals(CURRENT) || value == null) {
      return value;
    }
    if (value instanceof Optional<?> optional) {
      return optional.map(this::proxyIfNeeded);
    }
    if (value instanceof CompletableFuture<?> future) {
      return future.thenApply(this::proxyIfNeeded);
    }
    for (Class<?> type : PROXIED_TYPES) {
      Class<?> counterpart = load(type);
      if (counterpart.isInstance(value)) {
        return Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, forwardTo(value, counterpart));
      }
    }
    return value;
  }

  private InvocationHandler forwardTo(Object target, Class<?> type) {
    return (proxy, method, arguments) -> {
      Class<?> owner = method.getDeclaringClass() == Object.class ? Object.class : type;
      try {
        Method counterpart = owner.getMethod(method.getName(), method.getParameterTypes());
        return call(() -> counterpart.invoke(target, arguments));
      } catch (InvocationTargetException failure) {
        throw failure.getCause();
      }
    };
  }
}
