package dev.holdfast.verification.docs;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Compiles documentation snippets against the test class path, and runs them in this JVM. */
final class JavaRunner {

  private static final long RUN_TIMEOUT_SECONDS = 30;

  private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

  /**
   * Shared, because indexing the class path takes longer than compiling a snippet. Not thread-safe.
   */
  private static final StandardJavaFileManager FILES =
      COMPILER.getStandardFileManager(null, Locale.ROOT, StandardCharsets.UTF_8);

  private final Path folder;

  /** Compiles into an empty folder. */
  JavaRunner(Path folder) {
    this.folder = folder;
  }

  /** Compiles a program and returns the compiler's diagnostics. */
  List<String> compile(JavaProgram program, String source) {
    DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
    List<String> options =
        List.of("-d", folder.toString(), "-proc:none", "-parameters", "--release", "25");
    COMPILER
        .getTask(null, FILES, diagnostics, options, null, List.of(new Source(program, source)))
        .call();
    List<String> problems = new ArrayList<>();
    diagnostics
        .getDiagnostics()
        .forEach(diagnostic ->
            problems.add(
                program.location()
                    + "line "
                    + program.pageLine(diagnostic.getLineNumber())
                    + ": "
                    + diagnostic.getMessage(Locale.ROOT)));
    return problems;
  }

  /**
   * Runs the compiled program and returns its standard output.
   *
   * @throws AssertionError if it fails or times out
   */
  String run(JavaProgram program) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream originalOut = System.out;
    try (URLClassLoader loader =
            new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8)) {
      System.setOut(out);
      Method main = loader.loadClass(program.className()).getDeclaredMethod("main", String[].class);
      main.setAccessible(true);
      FutureTask<Object> task =
          new FutureTask<>(() -> {
            main.invoke(null, (Object) new String[0]);
            return "";
          });
      Thread thread = new Thread(task, "snippet");
      thread.setDaemon(true);
      // Libraries that generate classes find the snippet's classes through the context class
      // loader.
      thread.setContextClassLoader(loader);
      thread.start();
      Object _ = task.get(RUN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      return output.toString(StandardCharsets.UTF_8);
    } catch (ExecutionException failure) {
      Throwable cause = failure.getCause();
      boolean wrapped = cause instanceof InvocationTargetException;
      throw new AssertionError(
          program.location() + "it failed", wrapped ? cause.getCause() : cause);
    } catch (TimeoutException timeout) {
      throw new AssertionError(program.location() + "it timed out", timeout);
    } catch (InterruptedException | IOException | ReflectiveOperationException e) {
      throw new AssertionError(program.location() + "it could not be run", e);
    } finally {
      System.setOut(originalOut);
    }
  }

  /** A source in memory. */
  private static final class Source extends SimpleJavaFileObject {

    private final String text;

    Source(JavaProgram program, String text) {
      super(URI.create("string:///" + program.className() + ".java"), Kind.SOURCE);
      this.text = text;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
      return text;
    }
  }
}
