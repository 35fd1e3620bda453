package dev.holdfast.spring.bytecode;

import dev.holdfast.spring.bytecode.ThisFlow.Site;
import dev.holdfast.spring.report.Warning;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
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

/**
 * Scans bytecode for self-invocations of {@code @Locked} methods, which bypass the proxy. It lists
 * the calls on the bean's class, and reports those whose receiver may be the bean itself.
 */
public final class SelfCalls {

  /** A call on the bean's class. */
  private record Candidate(String caller, String callee, Site site, boolean isSuper) {}

  private final Set<String> signatures;
  private final BiConsumer<Warning, String> report;
  private final Class<?> beanType;
  private final Set<String> hierarchy = new HashSet<>();
  private final List<ClassReader> files = new ArrayList<>();
  private final List<Candidate> candidates = new ArrayList<>();

  /**
   * Prepares the scan of a bean's class.
   *
   * @param annotated the annotated methods, as name and descriptor
   * @param report receives each self-invocation, and each class that could not be scanned
   */
  public SelfCalls(Class<?> type, Set<String> annotated, BiConsumer<Warning, String> report) {
    this.report = report;
    this.beanType = type;
    signatures = new HashSet<>(annotated);
    // Also match bridge methods, because code in a generic supertype calls the erased signature.
    for (Method method : ReflectionUtils.getAllDeclaredMethods(type)) {
      if (annotated.contains(signature(BridgeMethodResolver.findBridgedMethod(method)))) {
        signatures.add(signature(method));
      }
    }
  }

  /** Lambdas, proxies and mocks have no class file, and only forward their calls. */
  private static boolean isGenerated(Class<?> type) {
    return type.isHidden()
        || Proxy.isProxyClass(type)
        || type.getName().matches(".*\\$(\\$|MockitoMock|ByteBuddy).*");
  }

  public static String signature(Method method) {
    return method.getName() + Type.getMethodDescriptor(method);
  }

  public static String describe(String caller, String callee) {
    return caller + " calls " + callee;
  }

  /**
   * Scans the class files of the class, its supertypes and their inner classes.
   *
   * @param proxy the bean as its callers see it; null if it does not exist yet
   * @return the names of the methods that call an annotated one through the proxy
   */
  public Set<String> scan(@Nullable Object proxy) {
    scanHierarchy(beanType);
    if (candidates.isEmpty()) {
      return Set.of();
    }
    ThisFlow flow = new ThisFlow(hierarchy, files, proxy);
    Set<String> reported = new HashSet<>();
    Set<String> throughProxy = new HashSet<>();
    for (Candidate call : candidates) {
      String description = describe(call.caller(), call.callee());
      if (!call.isSuper() && !flow.mayBeOnThis(call.site())) {
        throughProxy.add(call.caller());
      } else if (reported.add(description)) {
        report.accept(Warning.SELF_INVOCATION, description);
      }
    }
    return Set.copyOf(throughProxy);
  }

  private void scanHierarchy(@Nullable Class<?> type) {
    if (type != null && type != Object.class && hierarchy.add(Type.getInternalName(type))) {
      if (!isGenerated(type)) {
        new CallScanner(type, Type.getInternalName(type)).scan();
      }
      scanHierarchy(type.getSuperclass());
      for (Class<?> implemented : type.getInterfaces()) {
        // Skip library interfaces. Their default methods, such as Consumer.andThen, call the
        // abstract method, and would be reported as a self-invocation in every implementation.
        if (!implemented.getName().matches("(java|jakarta|org\\.springframework)\\..*")) {
          scanHierarchy(implemented);
        }
      }
    }
  }

  /** Reads one class file: that of a type, or of a class nested in it. */
  private final class CallScanner extends ClassVisitor {

    private final Class<?> type;
    private final String typeName;
    private final String scannedClassName;
    private final List<String> nestedClassNames = new ArrayList<>();
    private boolean canReachBeanInstance;

    CallScanner(Class<?> type, String scannedClassName) {
      super(SpringAsmInfo.ASM_VERSION);
      this.type = type;
      this.typeName = Type.getInternalName(type);
      this.scannedClassName = scannedClassName;
      this.canReachBeanInstance = scannedClassName.equals(typeName);
    }

    void scan() {
      String unreadable = null;
      try (InputStream bytes = type.getResourceAsStream("/" + scannedClassName + ".class")) {
        if (bytes != null) {
          ClassReader file = new ClassReader(bytes);
          file.accept(this, ClassReader.SKIP_FRAMES);
          files.add(file);
        } else if (scannedClassName.equals(typeName)) {
          // A nested class that is missing beside its outer class cannot be loaded either.
          unreadable = "its class loader does not provide the file";
        }
      } catch (IOException | RuntimeException failure) {
        unreadable = failure.toString();
      }
      if (unreadable != null) {
        String name = scannedClassName.replace('/', '.');
        report.accept(Warning.UNREADABLE_CLASS, name + " (" + unreadable + ")");
      }
      if (canReachBeanInstance) {
        nestedClassNames.forEach(name -> new CallScanner(type, name).scan());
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
            add(name, callDescriptor, /* isSuper= */ opcode == Opcodes.INVOKESPECIAL);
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
              add(handle.getName(), handle.getDesc(), /* isSuper= */ false);
            }
          }
        }

        private void add(String callee, String calleeDescriptor, boolean isSuper) {
          Site site =
              new Site(scannedClassName, caller + descriptor, typeName, callee + calleeDescriptor);
          candidates.add(new Candidate(caller, callee, site, isSuper));
        }
      };
    }
  }
}
