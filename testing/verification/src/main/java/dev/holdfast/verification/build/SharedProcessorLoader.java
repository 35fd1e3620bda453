package dev.holdfast.verification.build;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A class loader that lets all compilations of one Maven run share the classes of javac's plugins.
 * Otherwise javac reloads Error Prone for each compilation, and the JIT-compiled code is lost. See
 * docs/decisions/0001-maven-and-static-checks.md.
 *
 * <p>dev/test compiles this file alone, before Maven runs, so it may use only the JDK.
 */
public final class SharedProcessorLoader extends URLClassLoader {

  // Used by Maven's builder threads. The loaders stay open until Maven exits.
  private static final Map<String, ClassLoader> SHARED = new ConcurrentHashMap<>();

  /**
   * Called by javac, which closes this loader after the compilation. The classes are therefore
   * loaded by a shared parent loader, which stays open.
   */
  public SharedProcessorLoader(URL[] path, ClassLoader parent) {
    super(
        new URL[0],
        SHARED.computeIfAbsent(Arrays.toString(path), key -> new URLClassLoader(path, parent)));
  }
}
