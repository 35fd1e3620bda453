package dev.holdfast.verification.docs;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientClosedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/**
 * Runs the first example of a page or class in a thread, as a long-lived application would. The
 * setup runs once, and the rest runs for every request. An example with its own loop runs once.
 */
final class RunningExample implements AutoCloseable {

  private static final String PROGRAM =
      """
      import dev.holdfast.*;
      import java.time.*;
      import java.util.*;
      import java.util.concurrent.*;
      public class Example {
        public static Callable<?> setUp(LockClient locks, java.util.function.Consumer<String> log) {
          %s
          return () -> {
            %s
          };
        }
      }
      """;

  private final Queue<String> output = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Exception> end = new CompletableFuture<>();
  private final URLClassLoader loader;
  private final Thread thread;

  RunningExample(String file, LockClient locks, Path emptyFolder) throws Exception {
    String code = codeIn(file).replaceAll("System\\.(out|err)\\.println", "log.accept");
    boolean loops = code.contains("while (true)");
    int split = endOfSetup(code);
    String source =
        PROGRAM.formatted(
            code.substring(0, split), code.substring(split) + (loops ? "" : "\nreturn null;"));
    JavaProgram program = new JavaProgram(file + ": ", "Example", List.of(), true);
    assertThat(new JavaRunner(emptyFolder).compile(program, source)).isEmpty();
    loader =
        new URLClassLoader(new URL[] {emptyFolder.toUri().toURL()}, getClass().getClassLoader());
    Consumer<String> log = output::add;
    Callable<?> body =
        (Callable<?>)
            loader
                .loadClass("Example")
                .getMethod("setUp", LockClient.class, Consumer.class)
                .invoke(null, locks, log);
    thread = new Thread(() -> run(loops ? body : () -> serveRequests(body)), file);
    thread.start();
  }

  /** The first example, as readers see it. */
  static String codeIn(String file) {
    MarkdownPage page =
        file.endsWith(".java")
            ? JavadocSnippetsTest.pageOf(file, Repository.read(file))
            : Repository.page(file);
    return page.blocks().get(0).lines().stream().map(CodeBlock.Line::text).collect(joining("\n"));
  }

  /** The setup is the first of several paragraphs, or a first line that creates the primitive. */
  private static int endOfSetup(String code) {
    if (code.contains("\n\n")) {
      return code.indexOf("\n\n");
    }
    return code.startsWith("Distributed") ? code.indexOf('\n') : 0;
  }

  private void run(Callable<?> application) {
    try {
      application.call();
    } catch (Exception failure) {
      output.add("ended by " + failure);
      end.complete(failure);
    }
  }

  private Void serveRequests(Callable<?> request) throws Exception {
    while (true) {
      try {
        request.call();
      } catch (ClientClosedException closed) {
        throw closed;
      } catch (HoldfastException | LockLostException failure) {
        output.add("request failed with " + failure);
      }
      Thread.sleep(50); // the time between requests
    }
  }

  /** The printed lines and failures since the last {@link #clearOutput}. */
  List<String> output() {
    return List.copyOf(output);
  }

  void clearOutput() {
    output.clear();
  }

  /** Completes with the exception that ended the thread. */
  CompletableFuture<Exception> end() {
    return end;
  }

  void interrupt() {
    thread.interrupt();
  }

  @Override
  public void close() throws IOException {
    interrupt();
    assertThat(end).succeedsWithin(Duration.ofMinutes(1));
    loader.close();
  }
}
