package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import jakarta.persistence.EntityManager;
import java.io.File;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Tests that {@code @Locked} works without the optional transaction, JPA, MyBatis, web and Reactor
 * libraries. Uses a separate class loader, because Spring's {@code FilteredClassLoader} does not
 * hide classes from JVM linking.
 */
class OptionalLibrariesTest {

  @EnableLocked
  public static class Application implements Callable<String> {
    @Override
    public String call() {
      assertThat(ClassUtils.isPresent("org.springframework.dao.DataAccessException", null))
          .isFalse();
      try (var context = new AnnotationConfigApplicationContext()) {
        context.registerBean(LockClient.class, () -> LockClient.connect("memory:"));
        context.register(Application.class, Job.class);
        context.refresh();
        HoldfastTemplate holdfast = context.getBean(HoldfastTemplate.class);
        HoldfastLock lock = holdfast.getLock("job");
        lock.lock();
        try {
          return holdfast.lock("outer").call(context.getBean(Job.class)::run);
        } finally {
          lock.unlock();
        }
      }
    }
  }

  /** Has an open persistence context of a provider other than Hibernate. */
  @EnableLocked
  public static class OtherProvider implements Callable<String> {
    @Override
    public String call() {
      assertThat(ClassUtils.isPresent("org.hibernate.Session", null)).isFalse();
      InvocationHandler provider =
          (_, method, _) -> method.getName().equals("isOpen") ? true : this;
      Class<?>[] types = {EntityManager.class};
      var manager =
          (EntityManager) Proxy.newProxyInstance(getClass().getClassLoader(), types, provider);
      TransactionSynchronizationManager.bindResource(this, new EntityManagerHolder(manager));
      try (var context = new AnnotationConfigApplicationContext()) {
        context.registerBean(LockClient.class, () -> LockClient.connect("memory:"));
        context.register(OtherProvider.class, Job.class);
        context.refresh();
        return context.getBean(Job.class).run();
      } finally {
        TransactionSynchronizationManager.unbindResource(this);
      }
    }
  }

  static class Job {
    @Locked("job")
    public String run() {
      return Locks.currentLease().orElseThrow().name();
    }
  }

  @Test
  void lockedMethodAndTemplate_needNoTransactionLibrary() throws Exception {
    assertRunsWithout(
        "spring-(tx|jdbc|orm|web|webmvc)|jakarta.persistence|hibernate|mybatis|reactor",
        Application.class);
  }

  @Test
  void persistenceContextOfAnotherProvider_needsNoHibernate() throws Exception {
    assertRunsWithout("hibernate", OtherProvider.class);
  }

  private static void assertRunsWithout(String libraries, Class<?> main) throws Exception {
    List<URL> requiredClassPath = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      File file = new File(entry);
      if (!file.getName().matches("(" + libraries + ")-.*")) {
        requiredClassPath.add(file.toURI().toURL());
      }
    }
    ClassLoader original = Thread.currentThread().getContextClassLoader();
    try (var loader =
        new URLClassLoader(
            requiredClassPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Thread.currentThread().setContextClassLoader(loader);
      Object application = loader.loadClass(main.getName()).getConstructor().newInstance();
      assertThat(((Callable<?>) application).call()).isEqualTo("job");
    } finally {
      Thread.currentThread().setContextClassLoader(original);
    }
  }
}
