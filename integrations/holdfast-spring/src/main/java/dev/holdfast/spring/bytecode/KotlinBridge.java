package dev.holdfast.spring.bytecode;

import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * What a bridge method of Kotlin does: it unboxes value classes, calls a function that may have
 * another name, and boxes the result. Reflection reveals none of that. Immutable.
 *
 * @param method the bridge itself
 * @param function the function that the bridge calls. A subclass may override it
 * @param unboxers the {@code unbox-impl} methods, by the index of their parameter
 */
public record KotlinBridge(
    Method method,
    Method function,
    Map<Integer, Method> unboxers,
    @Nullable Method boxer,
    boolean boxesNull) {

  /** Reads a bridge method; null if it has no class file, or does not call its own object. */
  public static @Nullable KotlinBridge of(Method bridge) {
    Class<?> type = bridge.getDeclaringClass();
    Map<Integer, Method> unboxers = new HashMap<>();
    Method function = null;
    Method boxer = null;
    boolean boxesNull = true;
    int lastLoaded = 0;
    for (CodeElement element : code(bridge)) {
      switch (element) {
        case LoadInstruction load -> lastLoaded = load.slot();
        // After the call, only the test of a nullable result jumps.
        case BranchInstruction _ -> boxesNull &= function == null;
        case InvokeInstruction call -> {
          if (call.name().equalsString("unbox-impl") && function == null) {
            unboxers.put(parameterIn(bridge, lastLoaded), converter(type, call));
          } else if (call.name().equalsString("box-impl") && function != null) {
            boxer = converter(type, call);
          } else if (call.opcode() == Opcode.INVOKESPECIAL
              || call.owner().asInternalName().equals(ClassFiles.internalName(type))) {
            function = find(type, call);
          }
        }
        default -> {}
      }
    }
    return function == null
        ? null
        : new KotlinBridge(bridge, function, Map.copyOf(unboxers), boxer, boxesNull);
  }

  /** Converts the bridge's arguments to those of the function, in a new array. */
  public @Nullable Object[] unbox(@Nullable Object[] arguments) {
    @Nullable Object[] bare = arguments.clone();
    unboxers.forEach((index, unboxer) -> {
      if (bare[index] != null) {
        bare[index] = ReflectionUtils.invokeMethod(unboxer, bare[index]);
      }
    });
    return bare;
  }

  /** Whether a call returns a value class, and not the type that the function declares. */
  public boolean boxesResult() {
    return boxer != null && !KotlinDetector.isSuspendingFunction(function);
  }

  /** Converts a result of the function to that of the bridge. */
  public @Nullable Object box(@Nullable Object result) {
    return boxer == null || (result == null && !boxesNull)
        ? result
        : ReflectionUtils.invokeMethod(boxer, null, new @Nullable Object[] {result});
  }

  private static List<CodeElement> code(Method bridge) {
    Class<?> type = bridge.getDeclaringClass();
    return Stream.ofNullable(ClassFiles.read(type, ClassFiles.internalName(type)))
        .flatMap(file -> file.methods().stream())
        .filter(it -> ClassFiles.signature(it).equals(SelfCalls.signature(bridge)))
        .flatMap(it -> it.code().stream())
        .flatMap(CodeModel::elementStream)
        .toList();
  }

  private static int parameterIn(Method bridge, int slot) {
    Class<?>[] types = bridge.getParameterTypes();
    int parameter = 0;
    // Slot 0 has this. A long or a double takes two slots.
    for (int next = 1; next < slot && parameter < types.length; parameter++) {
      next += TypeKind.from(types[parameter]).slotSize();
    }
    return parameter;
  }

  private static Method converter(Class<?> caller, InvokeInstruction call) {
    String owner = call.owner().asInternalName().replace('/', '.');
    Class<?> valueClass = ClassUtils.resolveClassName(owner, caller.getClassLoader());
    Method converter = Objects.requireNonNull(find(valueClass, call));
    converter.trySetAccessible();
    return converter;
  }

  private static @Nullable Method find(Class<?> type, InvokeInstruction call) {
    String signature = call.name().stringValue() + call.type().stringValue();
    return Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
        .filter(it -> SelfCalls.signature(it).equals(signature))
        .findFirst()
        .orElse(null);
  }
}
