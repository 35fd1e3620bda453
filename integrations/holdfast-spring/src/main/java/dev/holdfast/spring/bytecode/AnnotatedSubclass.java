package dev.holdfast.spring.bytecode;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.Factory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ClassUtils;

/**
 * A class proxy that repeats its class's annotations, which post-processors may read from {@code
 * getClass()}.
 */
public final class AnnotatedSubclass extends Enhancer {

  private final Class<?> type;

  public AnnotatedSubclass(Class<?> type) {
    this.type = type;
  }

  /** Creates the proxy without calling a constructor. */
  public Object instantiate(ClassLoader loader, Class<?>[] interfaces, InvocationHandler handler) {
    setClassLoader(loader);
    setSuperclass(type);
    setInterfaces(Stream.of(interfaces).filter(it -> it != Factory.class).toArray(Class<?>[]::new));
    setCallbackType(MethodInterceptor.class);
    Class<?> generated = createClass();
    Factory instance = (Factory) new SpringObjenesis().newInstance(generated);
    MethodInterceptor callback = (self, method, args, _) -> handler.invoke(self, method, args);
    instance.setCallback(0, callback);
    return instance;
  }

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
