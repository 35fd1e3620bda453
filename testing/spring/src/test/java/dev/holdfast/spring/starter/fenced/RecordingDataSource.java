package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Wrapper;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * A data source between a pool and the driver, which writes to a {@link RecordWriter} each
 * statement and each call that changes a connection. It also sees the calls on an unwrapped
 * connection.
 */
final class RecordingDataSource extends DriverManagerDataSource {

  interface Call {
    @Nullable Object run() throws Throwable;
  }

  /** Runs each recorded call that can reach a server. */
  interface Interceptor {
    @Nullable Object around(Link link, String what, Call call) throws Throwable;
  }

  /** Stands for a driver's own interface, which a program unwraps to get beneath all proxies. */
  public interface Unwrapped extends Connection {}

  static final Interceptor NONE = (link, what, call) -> call.run();

  private static final Pattern RECORDED =
      Pattern.compile("set[A-Z].*|commit|rollback|releaseSavepoint|abort|close|(begin|end)Request");
  private static final Pattern LOCAL = Pattern.compile("abort|close|.*Request|setNetworkTimeout");
  private static final String TRANSACTION_AGE = "statement_timestamp() - now()";

  volatile Interceptor interceptor = NONE;
  private final Target target;
  private final RecordWriter writer;
  private final Set<Link> links = ConcurrentHashMap.newKeySet();
  private volatile Instant callStart = Instant.EPOCH;

  RecordingDataSource(String url, Target target, RecordWriter writer) {
    super(url);
    this.target = target;
    this.writer = writer;
  }

  @Override
  public Connection getConnection() throws SQLException {
    Link link = new Link(super.getConnection());
    links.add(link);
    return link.proxy;
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return getConnection();
  }

  void beforeLockedCall() {
    callStart = Instant.now();
    links.forEach(it -> it.usedBeforeCall = it.used);
  }

  /** Ends the sessions that programs have used, including those that they have leaked. */
  void disconnect() {
    links.stream().filter(it -> it.used).forEach(Link::disconnect);
  }

  /** One physical connection. */
  final class Link {
    final Target server = target;
    private final Connection real;
    private final Connection proxy;
    private volatile boolean used;
    private volatile boolean usedBeforeCall;

    Link(Connection real) {
      this.real = real;
      proxy = (Connection) view(Connection.class, "");
    }

    private Object view(Class<?> type, String prefix) {
      Class<?>[] types =
          type == Connection.class
              ? new Class<?>[] {type}
              : new Class<?>[] {Connection.class, type};
      return proxy(types, (self, method, args) -> onConnection(prefix, method, args));
    }

    private @Nullable Object onConnection(String prefix, Method method, Object[] args)
        throws Throwable {
      String name = method.getName();
      if (name.equals("unwrap")
          && args[0] instanceof Class<?> type
          && (type == Unwrapped.class || type.isInstance(real))) {
        if (type.isInterface()) {
          return view(type, "unwrapped.");
        }
        // A class has no proxy. The fence unwraps MariaDB's only to abort it.
        return record("unwrap(" + type.getName() + ")", false, this::releaseLocks);
      }
      if (RECORDED.matcher(name).matches()) {
        used |= name.equals("beginRequest");
        if (name.equals("close") || name.equals("abort")) {
          releaseLocks();
          links.remove(this);
        }
        return record(
            prefix + name + "(" + list(args) + ")",
            !LOCAL.matcher(name).matches(),
            () -> Wrapper.forward(real, method, args));
      }
      String sql = args != null && args[0] instanceof String text ? text : "";
      Object result = Wrapper.forward(real, method, withExactAge(args));
      if (result instanceof Statement statement) {
        return proxy(
            new Class<?>[] {method.getReturnType()}, new StatementHandler(this, statement, sql));
      }
      return result instanceof DatabaseMetaData metadata
          ? Wrapper.proxy(
              DatabaseMetaData.class,
              (self, getter, values) -> onMetadata(metadata, getter, values))
          : result;
    }

    private @Nullable Object onMetadata(DatabaseMetaData metadata, Method method, Object[] args)
        throws Throwable {
      Call call = () -> Wrapper.forward(metadata, method, args);
      if (method.getReturnType() == ResultSet.class) {
        return record("metadata." + method.getName() + "(" + list(args) + ")", true, call);
      }
      return method.getName().equals("getConnection") ? proxy : call.run();
    }

    /**
     * The fence compares the age of PostgreSQL's transaction with that of its call. A slow answer
     * would change the result, so the server is asked which of them began first.
     */
    private Object[] withExactAge(Object[] args) {
      if (args == null || !(args[0] instanceof String sql) || !sql.contains(TRANSACTION_AGE)) {
        return args;
      }
      Object[] changed = args.clone();
      changed[0] =
          sql.replace(
              TRANSACTION_AGE,
              "interval '1 day' * (%b AND now() < '%s')::int".formatted(usedBeforeCall, callStart));
      return changed;
    }

    private @Nullable Object record(String what, boolean reachesServer, Call call)
        throws Throwable {
      // A pool sets up its first connection on the thread of the first borrower.
      if (!used || !writer.isListening()) {
        return call.run();
      }
      String line = server.name().substring(0, 1) + writer.number(this) + " " + what;
      try {
        Object result = reachesServer ? interceptor.around(this, what, call) : call.run();
        boolean shown =
            result instanceof Number || result instanceof Boolean || result instanceof int[];
        writer.write(line + (shown ? " -> " + show(result) : ""));
        return result;
      } catch (SQLException | RuntimeException failure) {
        writer.write(line + " -> " + RecordWriter.describe(failure));
        throw failure;
      }
    }

    /** A server would release them only some time after the connection has closed. */
    private Connection releaseLocks() {
      try (Statement statement = real.createStatement()) {
        statement.execute("ROLLBACK");
      } catch (SQLException | RuntimeException expected) {
        // It is closed already, or has no transaction.
      }
      return real;
    }

    void disconnect() {
      links.remove(this);
      try {
        releaseLocks().close();
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private static final class StatementHandler implements InvocationHandler {
    private final Link link;
    private final Statement real;
    private final String preparedSql;
    private final Map<String, String> bound = new TreeMap<>();
    private final List<String> batch = new ArrayList<>();

    StatementHandler(Link link, Statement real, String preparedSql) {
      this.link = link;
      this.real = real;
      this.preparedSql = preparedSql;
    }

    @Override
    public @Nullable Object invoke(Object self, Method method, Object[] args) throws Throwable {
      String name = method.getName();
      Call call = () -> Wrapper.forward(real, method, args);
      String sql = args != null && args[0] instanceof String text ? text : preparedSql;
      if (name.startsWith("execute")) {
        String what = name + " " + (batch.isEmpty() ? withValues(sql) : batch);
        batch.clear();
        return link.record(what, true, call);
      } else if (name.equals("getConnection")) {
        return link.proxy;
      } else if (name.equals("addBatch")) {
        batch.add(withValues(sql));
      } else if (name.startsWith("set")) {
        bound.put(args.length == 1 ? name : show(args[0]), show(args[args.length == 1 ? 0 : 1]));
      }
      return call.run();
    }

    private String withValues(String sql) {
      // The last value identifies a session, in the barrier against a replay.
      return bound.isEmpty() || sql.contains("CONNECTION_ID()") ? sql : sql + " " + bound;
    }
  }

  private static Object proxy(Class<?>[] types, InvocationHandler handler) {
    return Proxy.newProxyInstance(
        RecordingDataSource.class.getClassLoader(),
        types,
        (self, method, args) ->
            switch (method.getName()) {
              case "equals" -> self == args[0];
              case "hashCode" -> System.identityHashCode(self);
              case "toString" -> types[0].getSimpleName();
              default -> handler.invoke(self, method, args);
            });
  }

  private static String list(Object @Nullable [] args) {
    return args == null
        ? ""
        : Arrays.stream(args).map(RecordingDataSource::show).collect(Collectors.joining(", "));
  }

  private static String show(@Nullable Object value) {
    if (value instanceof byte[] bytes) {
      return new String(bytes, StandardCharsets.UTF_8);
    } else if (value instanceof int[] counts) {
      return Arrays.toString(counts);
    } else if (value instanceof Savepoint savepoint) {
      return nameOf(savepoint);
    }
    return value == null || value instanceof Comparable ? String.valueOf(value) : "object";
  }

  private static String nameOf(Savepoint savepoint) {
    try {
      String name = savepoint.getSavepointName();
      return name != null && name.startsWith("holdfast") ? name : "savepoint";
    } catch (SQLException unnamed) {
      return "savepoint";
    }
  }
}
