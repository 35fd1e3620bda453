package dev.holdfast.spring.startup;

import dev.holdfast.spring.declaration.LockedMethods;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.Factory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ClassUtils;
import org.springframework.util.MethodInvoker;

/**
 * Sends the calls of locked methods to a bean's proxy, and all others to its target. Advice on the
 * others could break them, as a class's transaction around a job that locks each item does.
 */
final class CallbackProxy implements InvocationHandler {

  private final Advised proxy;
  private final Object target;
  private final Class<?> type;
  private final int initialAdvisors;

  CallbackProxy(Advised proxy, Object target) {
    this.proxy = proxy;
    this.target = target;
    type = ClassUtils.getUserClass(target);
    initialAdvisors = proxy.getAdvisorCount();
  }

  Object create() {
    ClassLoader loader = proxy.getClass().getClassLoader();
    Class<?>[] interfaces = proxy.getClass().getInterfaces();
    boolean byClass = !AopUtils.isJdkDynamicProxy(proxy);
    try {
      if (byClass
          || Stream.of(type.getMethods())
              .filter(it -> it.getDeclaringClass() != Object.class)
              .noneMatch(it -> Modifier.isFinal(it.getModifiers()))) {
        return createSubclass(loader, interfaces);
      }
    } catch (RuntimeException | LinkageError notExtensible) {
      // The class may be final, sealed or inaccessible, and Objenesis needs jdk.unsupported.
    }
    return byClass ? proxy : Proxy.newProxyInstance(loader, interfaces, this);
  }

  private Object createSubclass(ClassLoader loader, Class<?>[] interfaces) {
    Enhancer subclass = new AnnotatedSubclass();
    subclass.setClassLoader(loader);
    subclass.setSuperclass(type);
    subclass.setInterfaces(
        Stream.of(interfaces).filter(it -> it != Factory.class).toArray(Class<?>[]::new));
    subclass.setCallbackType(MethodInterceptor.class);
    Class<?> generated = subclass.createClass();
    Factory instance = (Factory) new SpringObjenesis().newInstance(generated);
    instance.setCallback(
        0,
        (MethodInterceptor) (self, method, arguments, unused) -> invoke(self, method, arguments));
    return instance;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A proxy may equal its target.
  public @Nullable Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
    if (AopUtils.isFinalizeMethod(method)) {
      return null;
    }
    if (AopUtils.isEqualsMethod(method)) {
      return self == arguments[0];
    }
    boolean advised = isAdvised(method);
    if (advised && AopUtils.isJdkDynamicProxy(proxy)) {
      // Reflection would refuse a method of the class.
      return Proxy.getInvocationHandler(proxy).invoke(proxy, method, arguments);
    }
    // Spring makes the call, because a module may open the bean's package only to Spring.
    MethodInvoker invoker =
        new MethodInvoker() {
          @Override
          public Method getPreparedMethod() {
            return method;
          }
        };
    invoker.setTargetObject(advised ? proxy : target);
    invoker.setArguments(arguments);
    try {
      Object result = invoker.invoke();
      return result == target && method.getReturnType().isInstance(self) ? self : result;
    } catch (InvocationTargetException failure) {
      throw failure.getTargetException();
    }
  }

  private boolean isAdvised(Method method) {
    // A post-processor that adds advice, as for @Async, expects it on the object that it was given.
    return proxy.getAdvisorCount() != initialAdvisors
        || !method.getDeclaringClass().isInstance(target)
        || LockedMethods.annotation(AopUtils.getMostSpecificMethod(method, type), type) != null;
  }

  /** Repeats the class's annotations, which post-processors may read from {@code getClass()}. */
  private final class AnnotatedSubclass extends Enhancer {

    @Override
    @SuppressWarnings("rawtypes") // As in the superclass.
    protected void filterConstructors(Class superclass, List constructors) {
      // None is called, so private ones will do.
    }

    @Override
    public void generateClass(ClassVisitor subclass) throws Exception {
      super.generateClass(subclass);
      ClassVisitor copier =
          new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public @Nullable AnnotationVisitor visitAnnotation(String name, boolean visible) {
              return name.startsWith("Lkotlin/") ? null : subclass.visitAnnotation(name, visible);
            }
          };
      try (InputStream bytes = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
        new ClassReader(bytes).accept(copier, ClassReader.SKIP_CODE);
      } catch (IOException | IllegalArgumentException unreadable) {
        // SelfCalls reports that, and the locks work without the annotations.
      }
    }
  }
}
