package dev.holdfast.cli.run;

import dev.holdfast.cli.posix.Signal;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.EnumSet;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Routes signals to a receiver, on JVM threads, until the process exits.
 *
 * <p>Java has no supported signal API, but every JVM has {@code sun.misc.Signal} in the module
 * jdk.unsupported. Only this class uses it, by reflection, because the compiler's warning about it
 * cannot be suppressed for one class.
 *
 * <p>A signal that was ignored at startup, such as HUP under nohup, stays ignored, and the command
 * inherits that.
 */
final class Signals {

  /** {@code sun.misc.Signal} and {@code sun.misc.SignalHandler}. */
  private record Api(Constructor<?> signal, Method handle, Class<?> handler) {

    static Api find() {
      try {
        Class<?> signal = Class.forName("sun.misc.Signal");
        Class<?> handler = Class.forName("sun.misc.SignalHandler");
        return new Api(
            signal.getConstructor(String.class),
            signal.getMethod("handle", signal, handler),
            handler);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("This Java has no sun.misc.Signal", e);
      }
    }

    void install(Signal name, Object newHandler) throws InvocationTargetException {
      try {
        handle.invoke(null, signal.newInstance(name.name()), newHandler);
      } catch (InstantiationException | IllegalAccessException e) {
        throw new IllegalStateException("sun.misc.Signal can't be used", e);
      }
    }

    @SuppressWarnings("ReferenceEquality") // Compares identities.
    Object handlerFor(Runnable action) {
      return Proxy.newProxyInstance(
          Signals.class.getClassLoader(),
          new Class<?>[] {handler},
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "handle" -> {
                  action.run();
                  yield null;
                }
                case "equals" -> proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                default -> "handler of Holdfast";
              });
    }
  }

  private Signals() {}

  static void route(Consumer<Signal> receiver) {
    Api api = Api.find();
    for (Signal signal : EnumSet.complementOf(EnumSet.of(Signal.KILL, Signal.QUIT))) {
      try {
        api.install(signal, api.handlerFor(() -> receiver.accept(signal)));
      } catch (InvocationTargetException e) {
        // Unknown on this system, or reserved by the JVM; the default action applies.
        System.getLogger(Signals.class.getName())
            .log(
                System.Logger.Level.DEBUG,
                "Cannot handle signal {0}: {1}",
                signal,
                Objects.requireNonNull(e.getCause()));
      }
    }
  }
}
