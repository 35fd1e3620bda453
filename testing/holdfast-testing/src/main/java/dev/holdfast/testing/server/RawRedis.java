package dev.holdfast.testing.server;

import dev.holdfast.testing.resp.RespCommand;
import dev.holdfast.testing.resp.RespError;
import dev.holdfast.testing.resp.RespFrame;
import dev.holdfast.testing.resp.RespFramer;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A minimal Redis client, for inspecting a server independently of any client library.
 *
 * <p>Blocking and not thread-safe. It does not reconnect: after a failure, open a new connection.
 */
public final class RawRedis implements AutoCloseable {

  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);

  private final Socket socket;
  private final RespFramer framer;

  /** Pushes that arrived while waiting for a reply. */
  private final Queue<List<?>> pushes = new ArrayDeque<>();

  private RawRedis(Socket socket) throws IOException {
    this.socket = socket;
    this.framer = new RespFramer(socket.getInputStream());
  }

  /**
   * Connects without sending a command. The connection uses RESP2 until {@code HELLO 3} is sent.
   *
   * @throws IOException if the connection fails
   */
  public static RawRedis connect(String host, int port) throws IOException {
    return connect(host, port, null);
  }

  /**
   * Connects, over TLS unless the context is null.
   *
   * @throws IOException if the connection or the handshake fails
   */
  public static RawRedis connect(String host, int port, @Nullable SSLContext tls)
      throws IOException {
    Socket socket = tls == null ? new Socket() : tls.getSocketFactory().createSocket();
    try {
      socket.setSoTimeout((int) REPLY_TIMEOUT.toMillis());
      socket.setTcpNoDelay(true);
      socket.connect(new InetSocketAddress(host, port), (int) REPLY_TIMEOUT.toMillis());
      return new RawRedis(socket);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Sends a command and waits up to 30 s for its reply.
   *
   * @param args the command name and arguments
   * @return a String, Long, List, Map, Double, Boolean or null
   * @throws RedisErrorException if the server replies with an error
   * @throws UncheckedIOException if the connection fails
   */
  public @Nullable Object command(String... args) {
    send(args);
    return receive();
  }

  /** Sends a command without waiting; {@link #receive} returns its reply. */
  public void send(String... args) {
    try {
      socket.getOutputStream().write(RespCommand.encode(args));
      socket.getOutputStream().flush();
    } catch (IOException e) {
      throw new UncheckedIOException("Sending " + args[0] + " failed", e);
    }
  }

  /**
   * Waits up to 30 s for the next reply. Pushes that precede it are buffered for {@link
   * #awaitPush}.
   *
   * @throws RedisErrorException if the reply is an error
   */
  public @Nullable Object receive() {
    try {
      while (true) {
        RespFrame frame = nextFrame();
        if (frame.type() == '>' && frame.value() instanceof List<?> push) {
          pushes.add(push);
        } else {
          return valueOrThrow(frame);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("No reply", e);
    }
  }

  /**
   * Returns the next RESP3 push, waiting if necessary. Subscription confirmations are pushes too.
   *
   * @param timeout rounded up to at least a millisecond
   * @return the message, or empty on timeout
   */
  public Optional<List<?>> awaitPush(Duration timeout) {
    @Nullable List<?> buffered = pushes.poll();
    if (buffered != null) {
      return Optional.of(buffered);
    }
    try {
      if (!awaitData(timeout)) {
        return Optional.empty();
      }
      RespFrame frame = nextFrame();
      if (frame.value() instanceof List<?> push && frame.type() == '>') {
        return Optional.of(push);
      }
      throw new IllegalStateException("Expected a push message but received a reply: " + frame);
    } catch (IOException e) {
      throw new UncheckedIOException("No push message", e);
    }
  }

  /**
   * The short timeout applies only to the first byte, so that it cannot interrupt a partly read
   * message.
   */
  private boolean awaitData(Duration timeout) throws IOException {
    socket.setSoTimeout((int) Math.max(1, timeout.toMillis()));
    try {
      framer.awaitData();
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    } finally {
      socket.setSoTimeout((int) REPLY_TIMEOUT.toMillis());
    }
  }

  private RespFrame nextFrame() throws IOException {
    RespFrame frame = framer.next();
    if (frame == null) {
      throw new EOFException("The server has closed the connection");
    }
    return frame;
  }

  private static @Nullable Object valueOrThrow(RespFrame frame) {
    Object value = frame.value();
    if (value instanceof RespError error) {
      throw new RedisErrorException(error);
    }
    return value;
  }

  /** Returns the fields of an {@code INFO} section, such as {@code server}. */
  public Map<String, String> info(String section) {
    return RedisInfo.parse(String.valueOf(command("INFO", section)));
  }

  /**
   * Returns how often each command ran since startup or {@link #resetStats}, including commands
   * called by scripts and {@code INFO} itself.
   *
   * @return calls by lower-case name; subcommands appear as {@code client|setname} on servers that
   *     count them separately
   */
  public Map<String, Long> commandStats() {
    return RedisInfo.calls(info("commandstats"));
  }

  /** Sets the counters of {@link #commandStats} to zero. */
  public void resetStats() {
    command("CONFIG", "RESETSTAT");
  }

  /** The user and system CPU time of the server process since startup, excluding its children. */
  public long usedCpuMicros() {
    return RedisInfo.cpuMicros(info("cpu"));
  }

  /** Closes the connection. */
  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
