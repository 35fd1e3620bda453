package dev.holdfast.jdbc.connection;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Properties;
import javax.net.SocketFactory;

/**
 * Makes PostgreSQL's driver return a notification as soon as it has arrived. After each, the driver
 * looks for another with a read timeout of 1 ms, and returns none until such a read has timed out.
 * On these sockets, it times out at once. Thread-safe.
 */
public final class ListenerSocketFactory extends SocketFactory {

  private static final String PROPERTY = "socketFactory";
  private static final int POLL_MILLIS = 1;

  /** A thread's mark reaches the code that calls the driver, also through a DataSource. */
  private static final ThreadLocal<Boolean> IS_LISTENER = ThreadLocal.withInitial(() -> false);

  /** Called by the driver. */
  public ListenerSocketFactory() {}

  /** Makes {@link #addTo} apply to the connections that the calling thread opens. */
  static void useOnThisThread() {
    IS_LISTENER.set(true);
  }

  /** Adds this factory for a listener's connection, unless the application may have its own. */
  public static void addTo(Properties properties, Driver driver, String url) throws SQLException {
    ClassLoader loader = driver.getClass().getClassLoader();
    if (IS_LISTENER.get()
        && driver.getClass().getName().equals("org.postgresql.Driver")
        && loader != null
        && isVisibleTo(loader)
        // The driver lists the properties of the URL and of a service file, but not these defaults.
        && loader.getResource("org/postgresql/driverconfig.properties") == null
        && Arrays.stream(driver.getPropertyInfo(url, properties))
            .anyMatch(property -> property.name.equals(PROPERTY) && property.value == null)) {
      properties.setProperty(PROPERTY, ListenerSocketFactory.class.getName());
    }
  }

  /** False if the driver is a library of an application server, for example. */
  private static boolean isVisibleTo(ClassLoader loader) {
    try {
      var _ = loader.loadClass(ListenerSocketFactory.class.getName()).getConstructor();
      return true;
    } catch (ReflectiveOperationException | LinkageError invisible) {
      return false;
    }
  }

  @Override
  public Socket createSocket() {
    return new PollingSocket();
  }

  // The driver connects its sockets itself, and calls none of the following.

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    return getDefault().createSocket(host, port);
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    return getDefault().createSocket(host, port);
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress localHost, int localPort)
      throws IOException {
    return getDefault().createSocket(host, port, localHost, localPort);
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort)
      throws IOException {
    return getDefault().createSocket(host, port, localHost, localPort);
  }

  /** TLS reads through this socket's stream, and sets its timeout. */
  private static final class PollingSocket extends Socket {

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read() throws IOException {
          failEmptyPoll();
          return in.read();
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          failEmptyPoll();
          return in.read(buffer, offset, length);
        }

        private void failEmptyPoll() throws IOException {
          if (getSoTimeout() == POLL_MILLIS && in.available() == 0) {
            throw new SocketTimeoutException("No message is pending");
          }
        }
      };
    }
  }
}
