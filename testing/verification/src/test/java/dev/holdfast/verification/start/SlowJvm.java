package dev.holdfast.verification.start;

import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.regex.Pattern;

/**
 * Runs {@link FirstLock} in a class loader that takes long to load some classes. Its arguments are
 * the delay in milliseconds, a pattern of those classes' names, and the arguments of {@code
 * FirstLock}. It prints {@code delayed CLASS} for each.
 */
public final class SlowJvm extends URLClassLoader {

  static {
    registerAsParallelCapable();
  }

  private final long delayMillis;
  private final Pattern slowClasses;

  private SlowJvm(long delayMillis, Pattern slowClasses) throws MalformedURLException {
    super(new URL[0], getPlatformClassLoader());
    this.delayMillis = delayMillis;
    this.slowClasses = slowClasses;
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      addURL(new File(entry).toURI().toURL());
    }
  }

  public static void main(String[] arguments) throws Exception {
    ClassLoader loader = new SlowJvm(Long.parseLong(arguments[0]), Pattern.compile(arguments[1]));
    Thread.currentThread().setContextClassLoader(loader);
    loader
        .loadClass(SlowJvm.class.getPackageName() + ".FirstLock")
        .getMethod("run", String.class, String.class)
        .invoke(null, arguments[2], arguments[3]);
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    if (slowClasses.matcher(name).matches()) {
      System.out.println("delayed " + name);
      try {
        Thread.sleep(delayMillis);
      } catch (InterruptedException interrupt) {
        Thread.currentThread().interrupt();
      }
    }
    return super.findClass(name);
  }
}
