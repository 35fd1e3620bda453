package dev.holdfast.spring.bytecode;

import dev.holdfast.spring.bytecode.ThisFlow.Use;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.reflect.Executable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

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

  private final Function<String, @Nullable ClassModel> classFiles;
  private final List<Call> calls = new ArrayList<>();
  private final Set<String> fields = new HashSet<>();
  private final List<Code> found = new ArrayList<>();

  private CallsOnThis(Function<String, @Nullable ClassModel> classFiles) {
    this.classFiles = classFiles;
  }

  /** Returns the search for one class's functions, which reads each class file once. */
  public static Function<Executable, List<Call>> in(Class<?> type) {
    Map<String, ClassModel> files = new HashMap<>();
    return function ->
        new CallsOnThis(name -> files.computeIfAbsent(name, _ -> ClassFiles.read(type, name)))
            .search(function);
  }

  /** In a static method, the first parameter counts as {@code this}. */
  private List<Call> search(Executable function) {
    BitSet receiver = new BitSet();
    receiver.set(0);
    String owner = ClassFiles.internalName(function.getDeclaringClass());
    follow(owner, SelfCalls.signature(function), receiver);
    // The list grows meanwhile.
    for (int i = 0; i < found.size(); i++) {
      scan(found.get(i));
    }
    return calls;
  }

  private void follow(String owner, @Nullable String signature, BitSet parameters) {
    Code code = new Code(owner, signature, parameters);
    if (!LIBRARY.matcher(owner).matches() && !found.contains(code)) {
      found.add(code);
    }
  }

  private void scan(Code code) {
    ClassModel file = classFiles.apply(code.owner());
    String parent = file == null ? "" : file.superclass().orElseThrow().asInternalName();
    if (file == null || parent.equals(CONTINUATION)) {
      return;
    }
    List<MethodModel> methods =
        file.methods().stream()
            .filter(
                it -> code.signature() == null || ClassFiles.signature(it).equals(code.signature()))
            .toList();
    if (methods.isEmpty() && code.signature() != null) {
      follow(parent, code.signature(), code.parameters());
    } else if (ClassFiles.annotations(file).stream()
        .anyMatch(it -> it.className().equalsString("Lkotlin/Metadata;"))) {
      methods.forEach(it -> it.code().ifPresent(body -> scan(code, body)));
    }
  }

  private void scan(Code code, CodeModel body) {
    String caller = body.parent().orElseThrow().methodName().stringValue();
    // Only what another object captures counts. The bean's own fields may be injected later.
    boolean captures = caller.equals("<init>") && !code.parameters().get(0);
    ThisFlow flow =
        new ThisFlow(
            body,
            code.parameters(),
            it -> fields.contains(it.owner().asInternalName() + "." + it.name().stringValue()));
    for (Use use : flow.uses()) {
      if (use.opcode() == Opcode.PUTFIELD) {
        if (captures && use.slots().get(1)) {
          capture(use.owner(), use.name());
        }
      } else if (use.owner().startsWith("kotlin/jvm/internal/") && use.name().equals("<init>")) {
        if (captures && !use.slots().isEmpty()) {
          // A reference such as this::buy keeps its receiver in an inherited field.
          capture(code.owner(), "receiver");
        }
      } else if (!use.slots().isEmpty()) {
        onCall(caller, use);
      }
    }
  }

  private void capture(String owner, String field) {
    fields.add(owner + "." + field);
    follow(owner, null, new BitSet());
  }

  private void onCall(String caller, Use call) {
    String descriptor = call.member().type().stringValue();
    if (call.isOnThis()) {
      calls.add(new Call(caller, call.name(), descriptor, call.opcode() == Opcode.INVOKESPECIAL));
    } else if (call.slots().get(0) && call.owner().endsWith("$DefaultImpls")) {
      // Before Kotlin 2.2, the body of an interface's function is a static method.
      String withoutReceiver = "(" + descriptor.substring(descriptor.indexOf(';') + 1);
      calls.add(new Call(caller, call.name(), withoutReceiver, true));
    }
    // The object's own functions get a search of their own.
    if (!call.isOnThis() || call.slots().cardinality() > 1) {
      follow(call.owner(), call.signature(), call.slots());
    }
  }
}
