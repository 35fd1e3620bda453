package dev.holdfast.spring.startup;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.bytecode.CallsOnThis;
import dev.holdfast.spring.bytecode.CallsOnThis.Call;
import dev.holdfast.spring.bytecode.KotlinBridge;
import dev.holdfast.spring.bytecode.SelfCalls;
import dev.holdfast.spring.declaration.DeferredWork;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Finds the calls of one bean's Kotlin functions that take no lock because of how they are
 * compiled. It only warns, since a program is correct if such a call's caller holds the lock.
 * Confined to the thread that starts the application.
 */
final class KotlinChecks {

  private final Class<?> type;
  private final @Nullable Object proxy;
  private final Reporter reporter;
  private final Set<String> reportedSelfCalls;
  private final Function<Executable, List<Call>> search;
  private final Set<String> messages = new HashSet<>();

  /** The signatures for which the proxy takes a lock, each with the annotation that it uses. */
  private final Map<String, Locked> locked = new HashMap<>();

  /** The signatures of the bridges that take the lock of their function. */
  private final Set<String> followed = new HashSet<>();

  /**
   * Prepares the checks.
   *
   * @param proxy the bean as its callers see it; null if it does not exist yet
   * @param reportedSelfCalls what {@link SelfCalls} has reported, to avoid repeating it
   */
  KotlinChecks(
      Class<?> type, @Nullable Object proxy, Reporter reporter, Set<String> reportedSelfCalls) {
    this.type = type;
    this.proxy = proxy;
    this.search = CallsOnThis.in(type);
    this.reporter = reporter;
    this.reportedSelfCalls = reportedSelfCalls;
  }

  void run() {
    try {
      List<Class<?>> classes = new ArrayList<>();
      for (Class<?> it = type; it != null; it = it.getSuperclass()) {
        if (KotlinDetector.isKotlinType(it)) {
          classes.add(it);
        }
      }
      if (!classes.isEmpty()) {
        checkFunctions(classes);
        classes.forEach(this::checkCompanion);
      }
    } catch (RuntimeException | LinkageError failure) {
      if (!locked.isEmpty()) {
        reporter.report(Warning.UNREADABLE_CLASS, type.getName(), type.getName(), failure);
      }
    }
  }

  private void checkFunctions(List<Class<?>> classes) {
    List<Method> methods = List.of(ReflectionUtils.getAllDeclaredMethods(type));
    for (Method method : methods) {
      KotlinBridge bridge = LockedMethods.followedBridge(method, type);
      Method called = LockedMethods.called(method, bridge, type);
      Locked annotation = LockedMethods.annotation(called, type);
      if (annotation != null) {
        locked.put(SelfCalls.signature(method), annotation);
      }
      if (bridge != null) {
        followed.add(SelfCalls.signature(method));
      }
    }
    for (Method method : methods) {
      // Any other bridge stands for a function that an interface implements.
      if (method.isBridge()
          && (method.isSynthetic() || followed.contains(SelfCalls.signature(method)))) {
        checkBridge(method);
      } else if (!Modifier.isStatic(method.getModifiers())) {
        checkSelfCalls(method);
        if (method.isSynthetic() && isFinal(method) && isAnnotated(method)) {
          report(Warning.UNPROXYABLE_FUNCTION, method, "final or inline");
        }
      } else if (method.getName().endsWith("$default")) {
        checkDefaultArguments(method);
      }
    }
    for (Class<?> it : classes) {
      for (Executable constructor : it.getDeclaredConstructors()) {
        checkSelfCalls(constructor);
      }
    }
    checkJavaCallsOfBridges();
  }

  /** A default method of a Java interface can call a bridge, and is no Kotlin function. */
  private void checkJavaCallsOfBridges() {
    if (followed.isEmpty()) {
      return;
    }
    BiConsumer<Warning, String> report =
        (problem, detail) -> {
          if (problem == Warning.SELF_INVOCATION && !reportedSelfCalls.contains(detail)) {
            // The description begins with the caller, and ends with the callee.
            String caller = detail.substring(0, detail.indexOf(' '));
            String callee = detail.substring(detail.lastIndexOf(' ') + 1);
            report(Warning.KOTLIN_SELF_INVOCATION, sourceName(caller), sourceName(callee));
          }
        };
    new SelfCalls(type, followed, report).scan(proxy);
  }

  private void checkSelfCalls(Executable function) {
    if (locked.isEmpty()) {
      return;
    }
    for (Call call : search.apply(function)) {
      if (locked.containsKey(call.signature())
          && !continuesLockedCall(function, call)
          && !reportedSelfCalls.contains(SelfCalls.describe(call.caller(), call.name()))) {
        report(Warning.KOTLIN_SELF_INVOCATION, function, sourceName(call.name()));
      }
    }
  }

  /** Whether an override calls {@code super}, or a method of {@code @JvmOverloads} forwards. */
  private boolean continuesLockedCall(Executable function, Call call) {
    return function instanceof Method method
        && locked.containsKey(SelfCalls.signature(method))
        && sourceName(method.getName()).equals(sourceName(call.name()))
        && (call.isSuper()
            || (isFinal(method) && !SelfCalls.signature(method).equals(call.signature())));
  }

  /**
   * If a type argument is a primitive or a value class, an override has other parameter types or
   * another name than the generic function. Spring then treats the two as unrelated.
   */
  private void checkBridge(Method bridge) {
    if (locked.isEmpty() && !isAnnotated(bridge)) {
      return;
    }
    for (Call call : directCallsOf(bridge)) {
      Locked override = locked.get(call.signature());
      if (override != null && !takesLockOf(bridge, override)) {
        report(Warning.UNLOCKED_BRIDGE, bridge, "");
      } else if (override == null && isAnnotated(bridge)) {
        report(Warning.UNINHERITED_ANNOTATION, bridge, "");
      }
    }
  }

  private boolean takesLockOf(Method bridge, Locked override) {
    String signature = SelfCalls.signature(bridge);
    if (followed.contains(signature) && KotlinDetector.isSuspendingFunction(bridge)) {
      // A class proxy invokes this through kotlin-reflect, which knows no bridges.
      return AopUtils.isJdkDynamicProxy(proxy);
    }
    KotlinBridge read = followed.contains(signature) ? KotlinBridge.of(bridge) : null;
    if (read != null
        && read.boxesResult()
        && DeferredWork.isAsynchronous(read.function().getReturnType())) {
      // The value class hides the flow or future, whose work then runs after the release.
      return false;
    }
    // Spring may match the bridge to the generic function or an overload, with another name.
    Locked used = locked.get(signature);
    return used != null
        && used.name().equals(override.name())
        && Arrays.equals(used.names(), override.names());
  }

  /** This static method takes the bean, computes the omitted arguments, and calls the function. */
  private void checkDefaultArguments(Method defaults) {
    if (locked.isEmpty()) {
      return;
    }
    List<Call> calls = directCallsOf(defaults).stream().filter(it -> !readsSetting(it)).toList();
    if (calls.size() > 1 && locked.containsKey(calls.getLast().signature())) {
      report(Warning.DEFAULT_BEFORE_LOCK, defaults, sourceName(calls.getFirst().name()));
    }
  }

  /** Whether this is the getter of a {@code val} such as a number, a string or a clock. */
  private boolean readsSetting(Call call) {
    String property = StringUtils.uncapitalize(sourceName(call.name()).replaceFirst("^get", ""));
    Field field = ReflectionUtils.findField(type, property);
    return field != null
        && Modifier.isFinal(field.getModifiers())
        && call.descriptor().matches("\\(\\)(.|Ljava/(lang|math|time)/.*)");
  }

  /** A companion object is in a static field that has its name. */
  private void checkCompanion(Class<?> owner) {
    for (Field field : owner.getDeclaredFields()) {
      if (field.getType().getName().equals(owner.getName() + "$" + field.getName())) {
        for (Method method : LockedMethods.annotations(field.getType()).keySet()) {
          report(Warning.UNPROXYABLE_FUNCTION, method, "in a companion object");
        }
      }
    }
  }

  private List<Call> directCallsOf(Method method) {
    return search.apply(method).stream()
        .filter(it -> it.caller().equals(method.getName()))
        .toList();
  }

  private boolean isAnnotated(Method method) {
    return LockedMethods.annotation(method, type) != null;
  }

  private static boolean isFinal(Method method) {
    return Modifier.isFinal(method.getModifiers());
  }

  private void report(Warning warning, Executable function, String detail) {
    String name = function instanceof Method ? sourceName(function.getName()) : "init";
    report(warning, name, detail);
  }

  private void report(Warning warning, String name, String detail) {
    String place = type.getName() + "." + name;
    if (messages.add(warning.format(place, type.getName(), name, detail))) {
      reporter.report(warning, place, type.getName(), name, detail);
    }
  }

  /** Removes the suffix of a function that is internal, or has a value class in its signature. */
  private static String sourceName(String compiled) {
    return compiled.replaceFirst("[-$].*", "");
  }
}
