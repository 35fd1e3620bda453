package dev.holdfast.spring.bytecode;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/**
 * Finds what one Kotlin function calls on its own {@code this}. The compiler moves code into static
 * methods and other classes, and passes {@code this} to them as an argument. The search follows
 * that argument, so it ignores calls on an injected proxy. Confined to one thread.
 */
public final class CallsOnThis {

  /**
   * One call.
   *
   * @param caller the name of the compiled method that contains it
   */
  public record Call(String caller, String name, String descriptor, boolean isSuper) {
    public String signature() {
      return name + descriptor;
    }
  }

  /**
   * Code to scan.
   *
   * @param signature null for all methods of a class that has {@code this} in a field
   * @param parameters the slots that have {@code this}
   */
  private record Code(String owner, @Nullable String signature, BitSet parameters) {}

  private static final Pattern LIBRARY = Pattern.compile("(java|kotlinx?|org/springframework)/.*");

  /** Its subclasses call a suspended function again, to resume it. */
  private static final String CONTINUATION = "kotlin/coroutines/jvm/internal/ContinuationImpl";

  private final Function<String, @Nullable ClassReader> classFiles;
  private final List<Call> calls = new ArrayList<>();
  private final Set<String> fields = new HashSet<>();
  private final Set<Code> seen = new HashSet<>();
  private final Queue<Code> pending = new ArrayDeque<>();

  private CallsOnThis(Function<String, @Nullable ClassReader> classFiles) {
    this.classFiles = classFiles;
  }

  /** Returns the search for one class's functions, which reads each class file once. */
  public static Function<Executable, List<Call>> in(Class<?> type) {
    Map<String, ClassReader> files = new HashMap<>();
    return function -> of(function, name -> files.computeIfAbsent(name, it -> read(type, it)));
  }

  /** In a static method, the first parameter counts as {@code this}. */
  private static List<Call> of(Executable function, Function<String, @Nullable ClassReader> files) {
    String signature =
        function instanceof Method method
            ? SelfCalls.signature(method)
            : "<init>" + Type.getConstructorDescriptor((Constructor<?>) function);
    BitSet receiver = new BitSet();
    receiver.set(0);
    CallsOnThis search = new CallsOnThis(files);
    search.follow(Type.getInternalName(function.getDeclaringClass()), signature, receiver);
    while (!search.pending.isEmpty()) {
      search.scan(search.pending.remove());
    }
    return search.calls;
  }

  /** Reads a class file through the loader of {@code context}; null if that has none. */
  static @Nullable ClassReader read(Class<?> context, String internalName) {
    try (InputStream bytes = context.getResourceAsStream("/" + internalName + ".class")) {
      return bytes == null ? null : new ClassReader(bytes);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void follow(String owner, @Nullable String signature, BitSet parameters) {
    Code code = new Code(owner, signature, parameters);
    if (!LIBRARY.matcher(owner).matches() && seen.add(code)) {
      pending.add(code);
    }
  }

  private void scan(Code code) {
    ClassReader file = classFiles.apply(code.owner());
    if (file != null && !CONTINUATION.equals(file.getSuperName())) {
      ClassScanner scanner = new ClassScanner(code);
      file.accept(scanner, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
      if (!scanner.declaresMethod && code.signature() != null) {
        follow(file.getSuperName(), code.signature(), code.parameters());
      }
    }
  }

  private final class ClassScanner extends ClassVisitor {
    private final Code code;
    private boolean isKotlin;
    private boolean declaresMethod;

    ClassScanner(Code code) {
      super(SpringAsmInfo.ASM_VERSION);
      this.code = code;
    }

    @Override
    public @Nullable AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
      isKotlin |= descriptor.equals("Lkotlin/Metadata;");
      return null;
    }

    @Override
    public @Nullable MethodVisitor visitMethod(
        int access,
        String name,
        String descriptor,
        @Nullable String genericSignature,
        String @Nullable [] exceptions) {
      boolean matches = code.signature() == null || code.signature().equals(name + descriptor);
      declaresMethod |= matches;
      return matches && isKotlin ? new MethodScanner(code, name) : null;
    }
  }

  private final class MethodScanner extends ReferenceTracker {
    private final Code code;
    private final String name;

    MethodScanner(Code code, String name) {
      super(code.parameters());
      this.code = code;
      this.name = name;
    }

    @Override
    void onCall(Handle callee, BitSet parameters) {
      String owner = callee.getOwner();
      String descriptor = callee.getDesc();
      boolean onThis = parameters.get(0) && callee.getTag() != Opcodes.H_INVOKESTATIC;
      if (onThis) {
        boolean isSuper = callee.getTag() == Opcodes.H_INVOKESPECIAL;
        calls.add(new Call(name, callee.getName(), descriptor, isSuper));
      } else if (parameters.get(0) && owner.endsWith("$DefaultImpls")) {
        // Before Kotlin 2.2, the body of an interface's function is a static method.
        String withoutReceiver = "(" + descriptor.substring(descriptor.indexOf(';') + 1);
        calls.add(new Call(name, callee.getName(), withoutReceiver, true));
      } else if (owner.startsWith("kotlin/jvm/internal/") && callee.getName().equals("<init>")) {
        // A reference such as this::buy keeps its receiver in an inherited field.
        onFieldStore(code.owner(), "receiver");
      }
      // The object's own functions get a search of their own.
      if (!onThis || parameters.cardinality() > 1) {
        follow(owner, callee.getName() + descriptor, parameters);
      }
    }

    /** Only what another object captures counts. The bean's own fields may be injected later. */
    @Override
    void onFieldStore(String owner, String field) {
      if (name.equals("<init>") && !code.parameters().get(0)) {
        fields.add(owner + "." + field);
        follow(owner, null, new BitSet());
      }
    }

    @Override
    boolean isInField(String owner, String field) {
      return fields.contains(owner + "." + field);
    }
  }
}
