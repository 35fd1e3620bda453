package dev.holdfast.verification.compat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The Holdfast versions that compatibility tests run side by side. Each released version has a
 * class loader that sees no current module; proxies expose its objects through the current
 * interfaces. Arguments to the proxies' methods must be JDK types.
 */
enum Version {
  V0_1,
  V0_2,
  CURRENT;

  private static final List<Class<?>> PROXIED_TYPES =
      List.of(
          DistributedCountDownLatch.class,
          DistributedLock.class,
          DistributedReadWriteLock.class,
          DistributedSemaphore.class,
          Lease.class,
          LockClient.class,
          Permits.class,
          GuardedWrites.class);

  // Guarded by Version.class.
  private static final Map<Release, ClassLoader> LOADERS = new EnumMap<>(Release.class);

  /** Each release from {@code oldest} on, paired with the current version in both orders. */
  static Stream<List<Version>> pairsSince(Version oldest) {
    return EnumSet.range(oldest, CURRENT).stream()
        .filter(version -> version != CURRENT)
        .flatMap(release -> Stream.of(List.of(release, CURRENT), List.of(CURRENT, release)));
  }

  /** Returns the release that this version is built from. Throws for {@link #CURRENT}. */
  Release release() {
    return Release.valueOf(name());
  }

  LockClient connect(String uri) throws Exception {
    Class<?> api = load(LockClient.class);
    Thread thread = Thread.currentThread();
    ClassLoader originalLoader = thread.getContextClassLoader();
    // The Redis driver loads classes through the context class loader, which its threads inherit.
    thread.setContextClassLoader(api.getClassLoader());
    try {
      return (LockClient) proxyIfNeeded(api.getMethod("connect", String.class).invoke(null, uri));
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
      return this == CURRENT ? type : loaderOf(release()).loadClass(type.getName());
    } catch (IOException | InterruptedException | ClassNotFoundException failure) {
      throw new IllegalStateException("Cannot load " + type + " of " + this, failure);
    }
  }

  private static synchronized ClassLoader loaderOf(Release release)
      throws IOException, InterruptedException {
    if (!LOADERS.containsKey(release)) {
      List<Path> entries = new ArrayList<>(List.of(release.classes(), ClassPath.tests()));
      entries.addAll(ClassPath.libraries());
      List<URL> urls = new ArrayList<>();
      for (Path entry : entries) {
        urls.add(entry.toUri().toURL());
      }
      LOADERS.put(
          release,
          new URLClassLoader(
              release.name(), urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()));
    }
    return LOADERS.get(release);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The proxy's caller gets the future.
  private Object proxyIfNeeded(Object value) {
    if (this == CURRENT || value == null) {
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
        return proxyIfNeeded(
            owner
                .getMethod(method.getName(), method.getParameterTypes())
                .invoke(target, arguments));
      } catch (InvocationTargetException failure) {
        throw failure.getCause();
      }
    };
  }
}
