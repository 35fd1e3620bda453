package dev.holdfast.spring.bytecode;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the calls whose receiver may be a bean itself, rather than its proxy. It follows {@code
 * this} through the variables, fields, parameters and results of the bean's classes, and reads them
 * again until it learns nothing new. Other classes are not read: one that may keep the bean may
 * also return it, or pass it to a lambda. Confined to one thread.
 */
final class ThisFlow {

  /** A call or a method reference. Both methods are given as name and descriptor. */
  record Site(String callerClass, String caller, String calleeClass, String callee) {}

  /**
   * Stands for arrays, collections and the JDK's functions, which hand their elements to each
   * other.
   */
  private static final String CONTAINERS = "java/util/";

  /** These classes only check or print their arguments. */
  private static final Pattern KEEPS_NOTHING =
      Pattern.compile("java/lang/String.*|java/util/Objects|kotlin/.*/Intrinsics|.*Log(ger)?");

  private final Set<String> hierarchy;
  private final Set<String> ownClasses = new HashSet<>();
  private final @Nullable Object proxy;

  // Members are known without their class, because code names an inherited one by any subclass.
  private final Set<String> fields = new HashSet<>();
  private final Set<String> returning = new HashSet<>();
  private final Map<String, BitSet> parameters = new HashMap<>();

  private final Set<String> keepers = new HashSet<>();
  private final Map<String, Map<Integer, BitSet>> loops = new HashMap<>();
  private final Set<Site> sites = new HashSet<>();
  private boolean passedOn;
  private boolean changed;

  /**
   * Reads the files.
   *
   * @param hierarchy the internal names of the bean's class and its supertypes
   * @param files those types and their nested classes
   * @param proxy the bean as its callers see it; null if it does not exist yet
   */
  ThisFlow(Set<String> hierarchy, List<ClassReader> files, @Nullable Object proxy) {
    this.hierarchy = hierarchy;
    this.proxy = proxy;
    files.forEach(it -> ownClasses.add(it.getClassName()));
    // The sets only grow, so this ends.
    do {
      changed = false;
      files.forEach(this::scan);
    } while (changed);
  }

  boolean mayBeOnThis(Site site) {
    return sites.contains(site);
  }

  private void scan(ClassReader file) {
    file.accept(
        new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
          @Override
          public MethodVisitor visitMethod(
              int access,
              String name,
              String descriptor,
              @Nullable String signature,
              String @Nullable [] exceptions) {
            return new MethodScanner(file.getClassName(), access, name + descriptor);
          }
        },
        ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
  }

  private BitSet slotsAtEntry(String owner, int access, String method) {
    BitSet slots = (BitSet) parameters.getOrDefault(method, new BitSet()).clone();
    if (!Modifier.isStatic(access)) {
      slots.set(0, hierarchy.contains(owner) && (slots.get(0) || !runsOnProxy(access, method)));
    }
    return slots;
  }

  /**
   * A class-based proxy cannot forward a final method, so there {@code this} is the proxy. {@code
   * QuartzJobBean.execute} reaches {@code executeInternal} in this way. But Spring calls setters
   * and lifecycle methods, which have no parameters, on the bean itself. So may its other users.
   */
  private boolean runsOnProxy(int access, String method) {
    return AopUtils.isCglibProxy(proxy)
        && Modifier.isPublic(access)
        && Modifier.isFinal(access)
        && !method.startsWith("set")
        && !method.contains("()")
        && !passedOn;
  }

  private boolean hasProxy(String fieldName) {
    Object bean = proxy == null ? null : AopProxyUtils.getSingletonTarget(proxy);
    Field field = bean == null ? null : ReflectionUtils.findField(bean.getClass(), fieldName);
    return field != null
        && field.trySetAccessible()
        && AopUtils.isAopProxy(ReflectionUtils.getField(field, bean));
  }

  private static String keeperOf(String type) {
    return isContainer(type) ? CONTAINERS : type;
  }

  private static boolean isContainer(String type) {
    return type.startsWith(CONTAINERS) || type.startsWith("kotlin/collections/");
  }

  private static boolean returnsObject(String descriptor) {
    return Type.getReturnType(descriptor).getSort() >= Type.ARRAY;
  }

  /** A helper that returns an object, such as {@code getAopProxy(this)}, is no keeper. */
  private void passOn(Handle callee) {
    String type = callee.getOwner();
    // Any lambda may implement an interface.
    boolean isRead = ownClasses.contains(type) && !callee.isInterface();
    if (!isRead && !KEEPS_NOTHING.matcher(type).matches()) {
      changed |= !passedOn;
      passedOn = true;
      if (isContainer(type) || !returnsObject(callee.getDesc())) {
        changed |= keepers.add(keeperOf(type));
      }
    }
  }

  private final class MethodScanner extends ReferenceTracker {
    private final String owner;
    private final String method;
    private final boolean isOfBean;

    /** The slots of the current call that have the bean. */
    private BitSet operands = new BitSet();

    MethodScanner(String owner, int access, String method) {
      super(
          slotsAtEntry(owner, access, method),
          loops.computeIfAbsent(owner + "." + method, absent -> new HashMap<>()));
      this.owner = owner;
      this.method = method;
      this.isOfBean = hierarchy.contains(owner) && !Modifier.isStatic(access);
    }

    /** Spring may call an annotated method on the bean itself, as for {@code @Autowired}. */
    @Override
    public @Nullable AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
      if (visible && isOfBean) {
        markVariable(0);
      }
      return null;
    }

    @Override
    void onCall(Handle callee, BitSet slots) {
      operands = slots;
      String signature = callee.getName() + callee.getDesc();
      boolean isStatic = callee.getTag() == H_INVOKESTATIC;
      if (slots.get(0) && !isStatic && callee.getTag() != H_INVOKESPECIAL) {
        sites.add(new Site(owner, method, callee.getOwner(), signature));
      }
      BitSet known = parameters.computeIfAbsent(signature, absent -> new BitSet());
      int before = known.cardinality();
      known.or(slots);
      changed |= known.cardinality() > before;
      if (slots.length() > (isStatic ? 0 : 1)) {
        passOn(callee);
      }
    }

    @Override
    public void visitMethodInsn(
        int opcode, String type, String name, String descriptor, boolean isInterface) {
      operands = new BitSet();
      super.visitMethodInsn(opcode, type, name, descriptor, isInterface);
      // Where the bean returns itself, its proxy returns the proxy.
      boolean onProxy = opcode != INVOKESTATIC && hierarchy.contains(type) && operands.isEmpty();
      boolean fromJdk =
          type.startsWith("java/") && !operands.isEmpty() && descriptor.endsWith("/Object;");
      if ((returning.contains(name + descriptor) && !onProxy)
          || fromJdk
          || (keepers.contains(keeperOf(type)) && returnsObject(descriptor))) {
        markTop();
      }
    }

    @Override
    public void visitInvokeDynamicInsn(
        String name, String descriptor, Handle bootstrap, Object... arguments) {
      super.visitInvokeDynamicInsn(name, descriptor, bootstrap, arguments);
      if (bootstrap.getOwner().endsWith("/LambdaMetafactory")
          && arguments[1] instanceof Handle body) {
        if (returning.contains(body.getName() + body.getDesc())) {
          changed |= keepers.add(keeperOf(Type.getReturnType(descriptor).getInternalName()));
        }
        if (passedOn) {
          onCall(body, beanParameters(body, Type.getArgumentTypes(descriptor).length));
        }
      }
    }

    /** Those that a lambda's caller supplies. They include the receiver of {@code Orders::pay}. */
    private BitSet beanParameters(Handle body, int captured) {
      List<Type> types = new ArrayList<>(List.of(Type.getArgumentTypes(body.getDesc())));
      if (body.getTag() != H_INVOKESTATIC && body.getTag() != H_NEWINVOKESPECIAL) {
        types.add(0, Type.getObjectType(body.getOwner()));
      }
      BitSet slots = new BitSet();
      for (int i = 0, slot = 0; i < types.size(); slot += types.get(i++).getSize()) {
        slots.set(slot, i >= captured && hierarchy.contains(types.get(i).getInternalName()));
      }
      return slots;
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode == ARETURN && isOnTop()) {
        changed |= returning.add(method);
      } else if (opcode == AASTORE && isOnTop()) {
        changed |= keepers.add(CONTAINERS);
      }
      super.visitInsn(opcode);
      if (opcode == AALOAD && keepers.contains(CONTAINERS)) {
        markTop();
      }
    }

    /** An object that the bean creates has no proxy either. */
    @Override
    public void visitTypeInsn(int opcode, String type) {
      super.visitTypeInsn(opcode, type);
      if (opcode == NEW && hierarchy.contains(type)) {
        markTop();
      }
    }

    @Override
    public void visitEnd() {
      changed |= hasFoundMoreInLoops();
    }

    /** An initializer such as {@code self = this} may be only a default for unit tests. */
    @Override
    void onFieldStore(String fieldOwner, String field) {
      if (!(isOfBean && method.startsWith("<init>") && hasProxy(field))) {
        changed |= fields.add(field);
      }
    }

    /** Code outside these files may create an inner class, too. */
    @Override
    boolean isInField(String type, String field) {
      String outer = type.substring(0, Math.max(0, type.lastIndexOf('$')));
      return fields.contains(field) || (field.startsWith("this$") && hierarchy.contains(outer));
    }
  }
}
