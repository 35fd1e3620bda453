package dev.holdfast.spring.cycle;

import dev.holdfast.spring.bytecode.AnnotatedSubclass;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.support.ClassProxies;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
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
    Optional<Object> subclass =
        byClass || !ClassProxies.hasFinalMethod(type)
            ? AnnotatedSubclass.create(type, loader, interfaces, this)
            : Optional.empty();
    return subclass.orElseGet(
        () -> byClass ? proxy : Proxy.newProxyInstance(loader, interfaces, this));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A proxy may equal its target.
  public @Nullable Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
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
}
