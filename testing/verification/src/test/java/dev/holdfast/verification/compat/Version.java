package dev.holdfast.verification.compat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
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
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/**
 * The Holdfast versions that compatibility tests run side by side. The last release has a class
 * loader that sees no current module; proxies expose its objects through the current interfaces.
 * Arguments to the proxies' methods must be JDK types.
 */
enum Version {
  RELEASED,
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
          Depositor.class,
          GroupMember.class,
          GuardedWrites.class);

  // Guarded by Version.class.
  private static ClassLoader releaseLoader;

  /** The arguments of a test for both orders of the versions. */
  static Stream<Arguments> pairs() {
    return Stream.of(Arguments.of(RELEASED, CURRENT), Arguments.of(CURRENT, RELEASED));
  }

  /** The arguments of a test for each store and both orders of the versions. */
  static Stream<Arguments> pairsOn(List<?> stores) {
    return stores.stream()
        .flatMap(store -> pairs().map(pair -> Arguments.of(store, pair.get()[0], pair.get()[1])));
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
      return this == CURRENT ? type : releaseLoader().loadClass(type.getName());
    } catch (IOException | ClassNotFoundException failure) {
      throw new IllegalStateException("Cannot load " + type + " of " + this, failure);
    }
  }

  private static synchronized ClassLoader releaseLoader() throws IOException {
    if (releaseLoader == null) {
      List<Path> entries =
          new ArrayList<>(List.of(Releases.classes(Release.last()), ClassPath.tests()));
      entries.addAll(ClassPath.libraries());
      List<URL> urls = new ArrayList<>();
      for (Path entry : entries) {
        urls.add(entry.toUri().toURL());
      }
      ClassLoader loader =
          new URLClassLoader(
              RELEASED.name(), urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
      // DriverManager offers a class only the drivers of its own loader. Loading registers them.
      ServiceLoader.load(Driver.class, loader).forEach(driver -> {});
      releaseLoader = loader;
    }
    return releaseLoader;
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
        Method counterpart = owner.getMethod(method.getName(), method.getParameterTypes());
        return call(() -> counterpart.invoke(target, arguments));
      } catch (InvocationTargetException failure) {
        throw failure.getCause();
      }
    };
  }
}
