package dev.holdfast.spring.support;

import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.RawTargetAccess;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.InfrastructureProxy;
import org.springframework.util.ClassUtils;

/** Creates the proxies that stand in for the application's objects. */
public final class ClassProxies {

  /** Makes transactions treat the proxy and the original as one resource. */
  public interface Transparent extends InfrastructureProxy, RawTargetAccess {
    /** Redeclared here, because Spring AOP would otherwise replace the result with the proxy. */
    @Override
    Object getWrappedObject();
  }

  private ClassProxies() {}

  /** Proxies the target by its class if that is possible, and otherwise by its interfaces. */
  public static Object create(
      Object target, Class<? extends Transparent> type, MethodInterceptor advice) {
    Supplier<Object> original =
        target instanceof InfrastructureProxy it ? it::getWrappedObject : () -> target;
    ProxyFactory factory = new ProxyFactory(target);
    factory.setProxyTargetClass(canSubclass(target));
    factory.addInterface(type);
    factory.addAdvice(
        (MethodInterceptor)
            call ->
                call.getMethod().getName().equals("getWrappedObject")
                    ? original.get()
                    : advice.invoke(call));
    return factory.getProxy(loaderFor(target));
  }

  /** Whether a proxy can be injected wherever the application injects the bean. */
  public static boolean canReplace(Object bean) {
    return canSubclass(bean) || isUsableOnlyThroughInterfaces(bean);
  }

  /** Whether a class-based proxy is possible. */
  public static boolean canSubclass(Object bean) {
    Class<?> type = ClassUtils.getUserClass(bean);
    return !Modifier.isFinal(type.getModifiers())
        && !Modifier.isPrivate(type.getModifiers())
        && Arrays.stream(type.getDeclaredConstructors())
            .anyMatch(it -> !Modifier.isPrivate(it.getModifiers()))
        && !hasFinalMethod(type);
  }

  /** Such a method would run on the uninitialized fields of a class-based proxy. */
  public static boolean hasFinalMethod(Class<?> type) {
    return Arrays.stream(type.getMethods())
        .anyMatch(
            it -> Modifier.isFinal(it.getModifiers()) && it.getDeclaringClass() != Object.class);
  }

  /**
   * Returns the class loader for the bean's proxy. Prefers the bean's own loader, because
   * Holdfast's loader cannot see the application's classes under Spring Boot Devtools.
   */
  public static ClassLoader loaderFor(Object bean) {
    ClassLoader loader = bean.getClass().getClassLoader();
    return loader != null && ClassUtils.isVisible(ClassProxies.class, loader)
        ? loader
        : ClassProxies.class.getClassLoader();
  }

  private static boolean isUsableOnlyThroughInterfaces(Object bean) {
    Class<?> type = bean.getClass();
    return Proxy.isProxyClass(type)
        || (Modifier.isPrivate(type.getModifiers()) && type.getSuperclass() == Object.class);
  }
}
