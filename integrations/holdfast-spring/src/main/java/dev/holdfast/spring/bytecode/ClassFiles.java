package dev.holdfast.spring.bytecode;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.Annotation;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads class files. They are parsed lazily, so a corrupt one may fail at any later access. */
final class ClassFiles {

  private ClassFiles() {}

  /** Reads a class file through the loader of {@code context}; null if that has none. */
  static @Nullable ClassModel read(Class<?> context, String internalName) {
    try (InputStream bytes = context.getResourceAsStream("/" + internalName + ".class")) {
      return bytes == null ? null : ClassFile.of().parse(bytes.readAllBytes());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  static String internalName(Class<?> type) {
    return type.getName().replace('.', '/');
  }

  static String signature(MethodModel method) {
    return method.methodName().stringValue() + method.methodType().stringValue();
  }

  static List<Annotation> annotations(AttributedElement element) {
    return element
        .findAttribute(Attributes.runtimeVisibleAnnotations())
        .map(it -> it.annotations())
        .orElse(List.of());
  }
}
