package dev.holdfast.jdbc.connection;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Driver;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which connections get the factory, and what its sockets do. */
class ListenerSocketFactoryTest {

  private static final String ADDRESS = "jdbc:postgresql://127.0.0.1/shop";
  private static final URL DRIVER_JAR = locationOf(org.postgresql.Driver.class);
  private static final URL STORE_CLASSES = locationOf(ListenerSocketFactory.class);

  private final Driver driver = new org.postgresql.Driver();

  @Test
  void poll_failsWithoutWaiting_andLosesNoByte() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket socket = new ListenerSocketFactory().createSocket()) {
      socket.connect(server.getLocalSocketAddress());
      try (Socket peer = server.accept()) {
        InputStream in = socket.getInputStream();
        socket.setSoTimeout(1);
        assertThatThrownBy(() -> in.read(new byte[8])).hasMessage("No message is pending");
        socket.setSoTimeout(2);
        assertThatThrownBy(in::read)
            .isInstanceOf(SocketTimeoutException.class)
            .hasMessage("Read timed out");

        peer.getOutputStream().write(new byte[] {1, 2});
        socket.setSoTimeout(0);
        assertThat(in.read()).isEqualTo(1);
        socket.setSoTimeout(1);
        assertThat(in.read()).isEqualTo(2);
      }
    }
  }

  @Test
  void onlyTheListener_getsTheFactory() throws Exception {
    Properties other = new Properties();
    ListenerSocketFactory.addTo(other, driver, ADDRESS);

    assertThat(other).isEmpty();
    assertThat(ofListener(driver, ADDRESS)).containsValue(ListenerSocketFactory.class.getName());
  }

  @Test
  void factoryInTheUrl_isKept() throws Exception {
    assertThat(ofListener(driver, ADDRESS + "?socketFactory=com.shop.Tunnel")).isEmpty();
  }

  @Test
  void driverWithDefaultsOfItsOwn_isLeftAlone(@TempDir Path folder) throws Exception {
    URL[] path = {DRIVER_JAR, STORE_CLASSES, folder.toUri().toURL()};
    assertThat(ofListenerWithDriverFrom(path)).isNotEmpty();

    Path defaults = Files.createDirectories(folder.resolve("org/postgresql"));
    Files.writeString(defaults.resolve("driverconfig.properties"), "socketFactory=com.shop.Tunnel");

    assertThat(ofListenerWithDriverFrom(path)).isEmpty();
  }

  @Test
  void driverThatCannotLoadTheFactory_isLeftAlone() throws Exception {
    assertThat(ofListenerWithDriverFrom(DRIVER_JAR)).isEmpty();
  }

  @Test
  void otherDriver_isLeftAlone() throws Exception {
    assertThat(ofListener(new org.mariadb.jdbc.Driver(), "jdbc:mariadb://127.0.0.1/shop"))
        .isEmpty();
  }

  private static Properties ofListenerWithDriverFrom(URL... path) throws Exception {
    try (URLClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
      Class<?> type = loader.loadClass(org.postgresql.Driver.class.getName());
      return ofListener((Driver) type.getConstructor().newInstance(), ADDRESS);
    }
  }

  private static Properties ofListener(Driver driver, String url) throws Exception {
    FutureTask<Properties> listener =
        new FutureTask<>(() -> {
          Properties properties = new Properties();
          ListenerSocketFactory.useOnThisThread();
          ListenerSocketFactory.addTo(properties, driver, url);
          return properties;
        });
    new Thread(listener).start();
    return listener.get(60, SECONDS);
  }

  private static URL locationOf(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }
}
