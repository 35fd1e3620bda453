package dev.holdfast.spring.bytecode;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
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
    ClassReader file = CallsOnThis.read(type, Type.getInternalName(type));
    if (file == null) {
      return null;
    }
    String wanted = SelfCalls.signature(bridge);
    Reader reader = new Reader(bridge);
    file.accept(
        new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
          @Override
          public @Nullable MethodVisitor visitMethod(
              int access,
              String name,
              String descriptor,
              @Nullable String signature,
              String @Nullable [] exceptions) {
            return wanted.equals(name + descriptor) ? reader : null;
          }
        },
        ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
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

  private static final class Reader extends MethodVisitor {
    private final Method bridge;
    private final Map<Integer, Method> unboxers = new HashMap<>();
    private @Nullable Method function;
    private @Nullable Method boxer;
    private boolean boxesNull = true;

    /** The index of the parameter that was loaded last. */
    private int parameter;

    Reader(Method bridge) {
      super(SpringAsmInfo.ASM_VERSION);
      this.bridge = bridge;
    }

    @Override
    public void visitVarInsn(int opcode, int slot) {
      Type[] types = Type.getArgumentTypes(bridge);
      parameter = 0;
      // Slot 0 has this. A long or a double takes two slots.
      for (int next = 1; next < slot && parameter < types.length; parameter++) {
        next += types[parameter].getSize();
      }
    }

    @Override
    public void visitJumpInsn(int opcode, Label label) {
      // After the call, only the test of a nullable result jumps.
      boxesNull &= function == null;
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      Class<?> type = bridge.getDeclaringClass();
      if (name.equals("unbox-impl") && function == null) {
        unboxers.put(parameter, converter(owner, name + descriptor));
      } else if (name.equals("box-impl") && function != null) {
        boxer = converter(owner, name + descriptor);
      } else if (opcode == Opcodes.INVOKESPECIAL || owner.equals(Type.getInternalName(type))) {
        function = find(type, name + descriptor);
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
