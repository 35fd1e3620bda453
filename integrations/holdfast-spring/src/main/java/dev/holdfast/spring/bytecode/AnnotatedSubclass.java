package dev.holdfast.spring.bytecode;

import java.io.UncheckedIOException;
import java.lang.classfile.Annotation;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.attribute.RuntimeVisibleAnnotationsAttribute;
import java.lang.reflect.InvocationHandler;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.cglib.core.DefaultGeneratorStrategy;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.Factory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.objenesis.SpringObjenesis;

/**
 * A class proxy that repeats its class's annotations, which post-processors may read from {@code
 * getClass()}.
 */
public final class AnnotatedSubclass extends Enhancer {

  private final Class<?> type;

  private AnnotatedSubclass(Class<?> type) {
    this.type = type;
  }

  /** Creates the proxy without calling a constructor; empty if the class cannot be extended. */
  public static Optional<Object> create(
      Class<?> type, ClassLoader loader, Class<?>[] interfaces, InvocationHandler handler) {
    try {
      return Optional.of(new AnnotatedSubclass(type).instantiate(loader, interfaces, handler));
    } catch (RuntimeException | LinkageError notExtensible) {
      // It may be final, sealed or inaccessible. Objenesis needs jdk.unsupported.
      return Optional.empty();
    }
  }

  private Object instantiate(ClassLoader loader, Class<?>[] interfaces, InvocationHandler handler) {
    setClassLoader(loader);
    setSuperclass(type);
    setInterfaces(Stream.of(interfaces).filter(it -> it != Factory.class).toArray(Class<?>[]::new));
    setCallbackType(MethodInterceptor.class);
    setStrategy(generator -> annotate(DefaultGeneratorStrategy.INSTANCE.generate(generator)));
    Class<?> generated = createClass();
    Factory instance = (Factory) new SpringObjenesis().newInstance(generated);
    MethodInterceptor callback =
        (self, method, args, _) ->
            AopUtils.isFinalizeMethod(method) ? null : handler.invoke(self, method, args);
    instance.setCallback(0, callback);
    return instance;
  }

  @Override
  @SuppressWarnings("rawtypes") // As in the superclass.
  protected void filterConstructors(Class superclass, List constructors) {
    // None is called, so private ones will do.
  }

  private byte[] annotate(byte[] subclass) {
    try {
      ClassModel original = ClassFiles.read(type, ClassFiles.internalName(type));
      if (original != null) {
        List<Annotation> annotations =
            ClassFiles.annotations(original).stream()
                .filter(it -> !it.className().stringValue().startsWith("Lkotlin/"))
                .toList();
        var attribute = RuntimeVisibleAnnotationsAttribute.of(annotations);
        ClassFile files = ClassFile.of();
        return files.transformClass(
            files.parse(subclass), ClassTransform.endHandler(it -> it.with(attribute)));
      }
    } catch (UncheckedIOException | IllegalArgumentException unreadable) {
      // SelfCalls reports that, and the locks work without the annotations.
    }
    return subclass;
  }
}
