package dev.holdfast.spring.bytecode;

import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * What a bridge method of Kotlin does: it unboxes value classes, calls a function that may have
 * another name, and boxes the result. Reflection reveals none of that. Immutable.
 */
public final class KotlinBridge {

  private final Method method;
  private final Method function;

  /** The {@code unbox-impl} methods, by the index of their parameter. */
  private final Map<Integer, Method> unboxers;

  private final @Nullable Method boxer;
  private final boolean boxesNull;

  private KotlinBridge(Method function, Reader reader) {
    this.method = reader.bridge;
    this.function = function;
    this.unboxers = Map.copyOf(reader.unboxers);
    this.boxer = reader.boxer;
    this.boxesNull = reader.boxesNull;
  }

  /** Reads a bridge method; null if it has no class file, or does not call its own object. */
  public static @Nullable KotlinBridge of(Method bridge) {
    Class<?> type = bridge.getDeclaringClass();
    ClassModel file = ClassFiles.read(type, ClassFiles.internalName(type));
    Reader reader = new Reader(bridge);
    if (file != null) {
      file.methods().stream()
          .filter(it -> ClassFiles.signature(it).equals(SelfCalls.signature(bridge)))
          .flatMap(it -> it.code().stream())
          .flatMap(CodeModel::elementStream)
          .forEach(reader::read);
    }
    return reader.function == null ? null : new KotlinBridge(reader.function, reader);
  }

  /** The bridge itself. */
  public Method method() {
    return method;
  }

  /** The function that the bridge calls. A subclass may override it. */
  public Method function() {
    return function;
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

  private static final class Reader {
    private final Method bridge;
    private final Map<Integer, Method> unboxers = new HashMap<>();
    private @Nullable Method function;
    private @Nullable Method boxer;
    private boolean boxesNull = true;

    /** The index of the parameter that was loaded last. */
    private int parameter;

    Reader(Method bridge) {
      this.bridge = bridge;
    }

    void read(CodeElement element) {
      switch (element) {
        case LoadInstruction it -> load(it.slot());
        // After the call, only the test of a nullable result jumps.
        case BranchInstruction _ -> boxesNull &= function == null;
        case InvokeInstruction it -> invoke(it);
        default -> {}
      }
    }

    private void load(int slot) {
      Class<?>[] types = bridge.getParameterTypes();
      parameter = 0;
      // Slot 0 has this. A long or a double takes two slots.
      for (int next = 1; next < slot && parameter < types.length; parameter++) {
        next += TypeKind.from(types[parameter]).slotSize();
      }
    }

    private void invoke(InvokeInstruction call) {
      Class<?> type = bridge.getDeclaringClass();
      String owner = call.owner().asInternalName();
      String signature = call.name().stringValue() + call.type().stringValue();
      if (call.name().equalsString("unbox-impl") && function == null) {
        unboxers.put(parameter, converter(owner, signature));
      } else if (call.name().equalsString("box-impl") && function != null) {
        boxer = converter(owner, signature);
      } else if (call.opcode() == Opcode.INVOKESPECIAL
          || owner.equals(ClassFiles.internalName(type))) {
        function = find(type, signature);
      }
    }

    private Method converter(String owner, String signature) {
      ClassLoader loader = bridge.getDeclaringClass().getClassLoader();
      Class<?> valueClass = ClassUtils.resolveClassName(owner.replace('/', '.'), loader);
      Method converter = Objects.requireNonNull(find(valueClass, signature));
      converter.trySetAccessible();
      return converter;
    }

    private static @Nullable Method find(Class<?> type, String signature) {
      return Arrays.stream(ReflectionUtils.getAllDeclaredMethods(type))
          .filter(it -> SelfCalls.signature(it).equals(signature))
          .findFirst()
          .orElse(null);
    }
  }
}
