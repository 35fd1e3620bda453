package dev.holdfast.spring.bytecode;

import dev.holdfast.spring.bytecode.ThisFlow.Use;
import dev.holdfast.spring.report.Warning;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.attribute.InnerClassInfo;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.util.ReflectionUtils;

/**
 * Scans bytecode for self-invocations of {@code @Locked} methods, which bypass the proxy. A report
 * can stop the application, so the receiver must be {@code this} on every path.
 */
public final class SelfCalls {

  /** A call of an annotated method on the bean's class. */
  private record Candidate(MethodModel caller, Use call) {}

  private final Set<String> signatures;
  private final BiConsumer<Warning, String> report;
  private final Class<?> beanType;
  private final Set<Class<?>> hierarchy = new HashSet<>();
  private final Set<String> calledOnThis = new HashSet<>();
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

  /** Returns the name and the descriptor. */
  public static String signature(Executable function) {
    Class<?> result = function instanceof Method method ? method.getReturnType() : void.class;
    return (function instanceof Method ? function.getName() : "<init>")
        + MethodType.methodType(result, function.getParameterTypes()).descriptorString();
  }

  public static String describe(String caller, String callee) {
    return caller + " calls " + callee;
  }

  /**
   * Scans the class files of the class, its supertypes and their inner classes.
   *
   * @param proxy the bean as its callers see it; null if it does not exist yet
   * @return the names of the methods that may call an annotated one through the proxy
   */
  public Set<String> scan(@Nullable Object proxy) {
    scanHierarchy(beanType);
    Set<String> reported = new HashSet<>();
    Set<String> throughProxy = new HashSet<>();
    for (Candidate candidate : candidates) {
      Use call = candidate.call();
      String caller = candidate.caller().methodName().stringValue();
      boolean isVirtual = call.opcode() != Opcode.INVOKESPECIAL;
      if (!call.isOnThis()
          || (isVirtual && AopUtils.isCglibProxy(proxy) && runsOnProxy(candidate.caller()))) {
        throughProxy.add(caller);
      } else if (reported.add(describe(caller, call.name()))) {
        report.accept(Warning.SELF_INVOCATION, describe(caller, call.name()));
      }
    }
    return Set.copyOf(throughProxy);
  }

  /**
   * A class-based proxy cannot forward a final method, so there {@code this} is the proxy. {@code
   * QuartzJobBean.execute} reaches {@code executeInternal} in this way. But Spring calls setters,
   * annotated methods and lifecycle methods, which have no parameters, on the bean itself.
   */
  private boolean runsOnProxy(MethodModel method) {
    String signature = ClassFiles.signature(method);
    String owner = method.parent().orElseThrow().thisClass().asInternalName();
    return hierarchy.stream().map(ClassFiles::internalName).anyMatch(owner::equals)
        && method.flags().has(AccessFlag.PUBLIC)
        && method.flags().has(AccessFlag.FINAL)
        && !signature.matches("set.*|.*\\(\\).*")
        && ClassFiles.annotations(method).isEmpty()
        && !calledOnThis.contains(signature);
  }

  private void scanHierarchy(@Nullable Class<?> type) {
    if (type != null && type != Object.class && hierarchy.add(type)) {
      if (!isGenerated(type)) {
        scanFile(type, ClassFiles.internalName(type), /* isInnerMember= */ false);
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

  /**
   * Reads the file of a type, or of a class nested in it.
   *
   * @param isInnerMember whether it is a member class that is not static. The compiler omits its
   *     field for the outer object if only the constructor uses that
   */
  private void scanFile(Class<?> type, String name, boolean isInnerMember) {
    boolean isNested = !name.equals(ClassFiles.internalName(type));
    List<InnerClassInfo> innerClasses = new ArrayList<>();
    String unreadable = null;
    try {
      ClassModel file = ClassFiles.read(type, name);
      if (file == null) {
        // A nested class that is missing beside its outer class cannot be loaded either.
        unreadable = isNested ? null : "its class loader does not provide the file";
      } else if (!isNested
          || isInnerMember
          || file.fields().stream().anyMatch(it -> isOuter(it.fieldName()))) {
        file.methods().forEach(it -> it.code().ifPresent(code -> scanCode(type, name, code)));
        file.findAttribute(Attributes.innerClasses()).stream()
            .flatMap(it -> it.classes().stream())
            .filter(
                it -> nameOf(it).startsWith(name) && nameOf(it).lastIndexOf('$') == name.length())
            .forEach(innerClasses::add);
      }
    } catch (RuntimeException failure) {
      unreadable = failure.toString();
    }
    if (unreadable != null) {
      report.accept(Warning.UNREADABLE_CLASS, name.replace('/', '.') + " (" + unreadable + ")");
    }
    innerClasses.forEach(it ->
        scanFile(type, nameOf(it), it.outerClass().isPresent() && !it.has(AccessFlag.STATIC)));
  }

  private static String nameOf(InnerClassInfo nested) {
    return nested.innerClass().asInternalName();
  }

  private static boolean isOuter(Utf8Entry field) {
    return field.stringValue().startsWith("this$");
  }

  private void scanCode(Class<?> type, String className, CodeModel code) {
    MethodModel method = code.parent().orElseThrow();
    // A bridge only forwards to the overriding method.
    if (method.flags().has(AccessFlag.BRIDGE) || method.flags().has(AccessFlag.STATIC)) {
      return;
    }
    String typeName = ClassFiles.internalName(type);
    String descriptor = type.descriptorString();
    String caller = ClassFiles.signature(method);
    boolean isNested = !className.equals(typeName);
    BitSet parameters = new BitSet();
    parameters.set(0, !isNested);
    // An inner class's constructor first takes the outer object.
    parameters.set(1, isNested && caller.startsWith("<init>(" + descriptor));
    ThisFlow flow =
        new ThisFlow(
            code,
            parameters,
            it -> isNested && isOuter(it.name()) && it.type().equalsString(descriptor));
    for (Use call : flow.uses()) {
      if (call.isOnThis()) {
        calledOnThis.add(call.signature());
      }
      // An override that calls super has already passed through the proxy.
      boolean mayBypass =
          call.opcode() == Opcode.INVOKESPECIAL
              ? !caller.startsWith("lambda$" + call.name() + "$")
                  && !(caller.startsWith(call.name() + "(") && signatures.contains(caller))
              : call.opcode() != Opcode.INVOKESTATIC && call.owner().equals(typeName);
      if (mayBypass && signatures.contains(call.signature())) {
        candidates.add(new Candidate(method, call));
      }
    }
  }
}
