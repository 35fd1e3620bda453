package dev.holdfast.embedded;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * The write end of a named pipe. Every process that uses the embedded Redis keeps it open. The
 * supervisor script, which runs the server, reads the pipe to detect when no such process remains.
 *
 * <p>Opening the write end succeeds only while a supervisor has the read end open. Success
 * therefore also proves that the supervisor is alive, which a pid file could not.
 */
final class KeepAlivePipe implements AutoCloseable {

  private final FileChannel channel;

  private KeepAlivePipe(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * Opens the pipe; empty if it does not exist or has no reader. The open call blocks
   * uninterruptibly until there is a reader, so it runs on a separate thread. If it succeeds after
   * the timeout, that thread closes the channel.
   */
  static Optional<KeepAlivePipe> open(Path pipe, Duration timeout)
      throws IOException, InterruptedException {
    if (!Files.exists(pipe)) {
      return Optional.empty();
    }
    CompletableFuture<FileChannel> opened = new CompletableFuture<>();
    Thread thread = new Thread(() -> open(pipe, opened), "holdfast-presence");
    thread.setDaemon(true);
    thread.start();
    TimeUnit.MILLISECONDS.timedJoin(thread, timeout.toMillis());
    if (opened.cancel(false)) {
      return Optional.empty();
    }
    try {
      return Optional.of(new KeepAlivePipe(opened.getNow(null)));
    } catch (CompletionException e) {
      if (e.getCause() instanceof NoSuchFileException) {
        return Optional.empty();
      }
      throw new IOException("Could not open " + pipe, e.getCause());
    }
  }

  private static void open(Path pipe, CompletableFuture<FileChannel> opened) {
    try {
      FileChannel channel = FileChannel.open(pipe, StandardOpenOption.WRITE);
      if (!opened.complete(channel)) {
        channel.close();
      }
    } catch (IOException e) {
      opened.completeExceptionally(e);
    }
  }

  /** Requests that the supervisor restart the server. */
  void requestRestart() throws IOException {
    ByteBuffer request = ByteBuffer.wrap("restart\n".getBytes(StandardCharsets.US_ASCII));
    while (request.hasRemaining()) {
      channel.write(request);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
