package dev.holdfast.spring.intercept;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.util.ReflectionUtils;

/** Scans bytecode for self-invocations of {@code @Locked} methods, which bypass the proxy. */
final class SelfCalls {

  private SelfCalls() {}

  /**
   * Scans the class files of the class, its supertypes and their inner classes.
   *
   * @param signatures the annotated methods, as name and descriptor
   * @param found receives a description of each self-invocation
   * @param unreadable receives the name of each class that could not be scanned, and the reason
   */
  static void find(
      Class<?> type, Set<String> signatures, List<String> found, List<String> unreadable) {
    Set<String> targets = new HashSet<>(signatures);
    // Also match bridge methods, because code in a generic supertype calls the erased signature.
    for (Method method : ReflectionUtils.getAllDeclaredMethods(type)) {
      if (signatures.contains(signature(BridgeMethodResolver.findBridgedMethod(method)))) {
        targets.add(signature(method));
      }
    }
    Set<Class<?>> types = new LinkedHashSet<>();
    addHierarchy(type, types);
    for (Class<?> next : types) {
      if (!isGenerated(next)) {
        new CallScanner(next, Type.getInternalName(next), targets, found, unreadable).scan();
      }
    }
  }

  /** Lambdas, proxies and mocks have no class file, and only forward their calls. */
  private static boolean isGenerated(Class<?> type) {
    return type.isHidden()
        || Proxy.isProxyClass(type)
        || type.getName().matches(".*\\$(\\$|MockitoMock|ByteBuddy).*");
  }

  static String signature(Method method) {
    return method.getName() + Type.getMethodDescriptor(method);
  }

  private static void addHierarchy(@Nullable Class<?> type, Set<Class<?>> types) {
    if (type != null && type != Object.class && types.add(type)) {
      addHierarchy(type.getSuperclass(), types);
      for (Class<?> implemented : type.getInterfaces()) {
        // Skip library interfaces. Their default methods, such as Consumer.andThen, call the
        // abstract method, and would be reported as a self-invocation in every implementation.
        if (!implemented.getName().matches("(java|jakarta|org\\.springframework)\\..*")) {
          addHierarchy(implemented, types);
        }
      }
    }
  }

  /** Reads one class file: that of a type, or of a class nested in it. */
  private static final class CallScanner extends ClassVisitor {

    private final Class<?> type;
    private final String typeName;
    private final String scannedClassName;
    private final Set<String> signatures;
    private final List<String> found;
    private final List<String> unreadable;
    private final List<String> nestedClassNames = new ArrayList<>();
    private boolean canReachBeanInstance;

    CallScanner(
        Class<?> type,
        String scannedClassName,
        Set<String> signatures,
        List<String> found,
        List<String> unreadable) {
      super(SpringAsmInfo.ASM_VERSION);
      this.type = type;
      this.typeName = Type.getInternalName(type);
      this.scannedClassName = scannedClassName;
      this.signatures = signatures;
      this.found = found;
      this.unreadable = unreadable;
      this.canReachBeanInstance = scannedClassName.equals(typeName);
    }

    void scan() {
      try (InputStream bytes = type.getResourceAsStream("/" + scannedClassName + ".class")) {
        if (bytes != null) {
          new ClassReader(bytes).accept(this, ClassReader.SKIP_FRAMES);
        } else if (scannedClassName.equals(typeName)) {
          // A nested class that is missing beside its outer class cannot be loaded either.
          unreadable.add(type.getName() + " (its class loader does not provide the file)");
        }
      } catch (IOException | RuntimeException failure) {
        unreadable.add(scannedClassName.replace('/', '.') + " (" + failure + ")");
      }
      if (canReachBeanInstance) {
        nestedClassNames.forEach(
            name -> new CallScanner(type, name, signatures, found, unreadable).scan());
      }
    }

    @Override
    public void visitInnerClass(
        String name, @Nullable String outer, @Nullable String simple, int access) {
      if (name.startsWith(scannedClassName) && name.lastIndexOf('$') == scannedClassName.length()) {
        nestedClassNames.add(name);
      }
    }

    @Override
    public @Nullable FieldVisitor visitField(
        int access,
        String name,
        String descriptor,
        @Nullable String signature,
        @Nullable Object value) {
      canReachBeanInstance |= name.startsWith("this$");
      return null;
    }

    @Override
    public @Nullable MethodVisitor visitMethod(
        int access,
        String caller,
        String descriptor,
        @Nullable String signature,
        String @Nullable [] exceptions) {
      if (!canReachBeanInstance || (access & (Opcodes.ACC_BRIDGE | Opcodes.ACC_STATIC)) != 0) {
        // Skip bridge methods, which only forward to the overriding method. Also skip static
        // methods and static nested classes, which have no reference to the bean.
        return null;
      }
      return new MethodVisitor(SpringAsmInfo.ASM_VERSION) {
        @Override
        public void visitMethodInsn(
            int opcode, String callOwner, String name, String callDescriptor, boolean isInterface) {
          // A super call from an override of the same method is not a self-invocation, because the
          // call to the override has already passed through the proxy.
          boolean onSelf =
              opcode == Opcodes.INVOKESPECIAL
                  ? scannedClassName.equals(typeName)
                      && !caller.startsWith("lambda$" + name + "$")
                      && !(caller.equals(name) && signatures.contains(caller + descriptor))
                  : opcode != Opcodes.INVOKESTATIC && callOwner.equals(typeName);
          if (onSelf && signatures.contains(name + callDescriptor)) {
            found.add(caller + " calls " + name);
          }
        }

        @Override
        public void visitInvokeDynamicInsn(
            String name, String callDescriptor, Handle bootstrap, Object... arguments) {
          for (Object argument : arguments) {
            // A reference such as this::name.
            if (argument instanceof Handle handle
                && (handle.getTag() == Opcodes.H_INVOKEVIRTUAL
                    || handle.getTag() == Opcodes.H_INVOKEINTERFACE)
                && handle.getOwner().equals(typeName)
                && signatures.contains(handle.getName() + handle.getDesc())) {
              found.add(caller + " calls " + handle.getName());
            }
          }
        }
      };
    }
  }
}
