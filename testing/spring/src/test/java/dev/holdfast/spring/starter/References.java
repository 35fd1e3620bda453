package dev.holdfast.spring.starter;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/** Finds the classes, members and annotation elements that bytecode uses and this JVM lacks. */
final class References extends ClassVisitor {

  private final Set<String> missing = new TreeSet<>();
  private String user = "";

  private References() {
    super(SpringAsmInfo.ASM_VERSION);
  }

  /** Reads all classes of a jar or folder, and returns lines such as {@code User: Type.member}. */
  static Set<String> missingFrom(Path location) throws IOException {
    if (Files.isDirectory(location)) {
      return missingBelow(location);
    }
    try (FileSystem jar = FileSystems.newFileSystem(location)) {
      return missingBelow(jar.getPath("/"));
    }
  }

  private static Set<String> missingBelow(Path root) throws IOException {
    References references = new References();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(it -> it.toString().endsWith(".class")).toList()) {
        new ClassReader(Files.readAllBytes(file)).accept(references, ClassReader.SKIP_DEBUG);
      }
    }
    return references.missing;
  }

  @Override
  public void visit(
      int version, int access, String name, String signature, String parent, String[] interfaces) {
    user = simpleName(name).replaceAll("\\$.*", "");
    if (parent != null) {
      load(Type.getObjectType(name)).forEach(this::checkAbstractMethods);
    }
  }

  /** A method that has a default in the version that we compile against may have none here. */
  private void checkAbstractMethods(Class<?> type) {
    if (Modifier.isAbstract(type.getModifiers())) {
      return;
    }
    try {
      Arrays.stream(type.getMethods())
          .filter(it -> Modifier.isAbstract(it.getModifiers()))
          .forEach(it -> report("no implementation of " + it.getName()));
    } catch (LinkageError error) {
      report(error.toString());
    }
  }

  @Override
  public AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
    return annotation(descriptor, visible);
  }

  @Override
  public FieldVisitor visitField(
      int access, String name, String descriptor, String signature, Object value) {
    load(Type.getType(descriptor));
    return null;
  }

  @Override
  public MethodVisitor visitMethod(
      int access, String name, String descriptor, String signature, String[] exceptions) {
    constant(Type.getMethodType(descriptor));
    return new MethodVisitor(api) {
      @Override
      public AnnotationVisitor visitAnnotation(String type, boolean visible) {
        return annotation(type, visible);
      }

      @Override
      public void visitTypeInsn(int opcode, String type) {
        load(Type.getObjectType(type));
      }

      @Override
      public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
        if (type != null) {
          load(Type.getObjectType(type));
        }
      }

      @Override
      public void visitLdcInsn(Object value) {
        constant(value);
      }

      @Override
      public void visitFieldInsn(int opcode, String owner, String member, String type) {
        member(owner, member, type, false);
      }

      @Override
      public void visitMethodInsn(
          int opcode, String owner, String member, String type, boolean isInterface) {
        member(owner, member, type, isInterface);
      }

      @Override
      public void visitInvokeDynamicInsn(
          String member, String type, Handle bootstrap, Object... arguments) {
        constant(Type.getMethodType(type));
        Arrays.stream(arguments).forEach(References.this::constant);
      }
    };
  }

  private AnnotationVisitor annotation(String descriptor, boolean visible) {
    if (!visible) {
      return null;
    }
    List<Class<?>> types = load(Type.getType(descriptor));
    return new AnnotationVisitor(api) {
      @Override
      public void visit(String element, Object value) {
        for (Class<?> type : types) {
          if (Arrays.stream(type.getMethods()).noneMatch(it -> it.getName().equals(element))) {
            report(type.getSimpleName() + "." + element);
          }
        }
      }

      @Override
      public void visitEnum(String element, String type, String value) {
        visit(element, value);
      }

      @Override
      public AnnotationVisitor visitArray(String element) {
        visit(element, "");
        return null;
      }
    };
  }

  private void constant(Object value) {
    if (value instanceof Handle handle) {
      member(handle.getOwner(), handle.getName(), handle.getDesc(), handle.isInterface());
    } else if (value instanceof Type type && type.getSort() == Type.METHOD) {
      load(type.getReturnType());
      Arrays.stream(type.getArgumentTypes()).forEach(this::load);
    } else if (value instanceof Type type) {
      load(type);
    }
  }

  private void member(String owner, String name, String descriptor, boolean isInterface) {
    if (owner.startsWith("java/") || owner.startsWith("[")) {
      return;
    }
    for (Class<?> type : load(Type.getObjectType(owner))) {
      boolean kindMatches = !descriptor.startsWith("(") || type.isInterface() == isInterface;
      try {
        if (!kindMatches || !has(type, name, descriptor)) {
          report(type.getSimpleName() + "." + name);
        }
      } catch (LinkageError error) {
        report(error.toString());
      }
    }
  }

  private static boolean has(Class<?> type, String name, String descriptor) {
    if (name.equals("<init>")) {
      return Arrays.stream(type.getDeclaredConstructors())
          .anyMatch(it -> Type.getConstructorDescriptor(it).equals(descriptor));
    }
    List<Class<?>> parents = new ArrayList<>(List.of(type.getInterfaces()));
    if (type != Object.class) {
      parents.add(type.isInterface() ? Object.class : type.getSuperclass());
    }
    return Arrays.stream(type.getDeclaredMethods())
            .anyMatch(
                it -> it.getName().equals(name) && Type.getMethodDescriptor(it).equals(descriptor))
        || Arrays.stream(type.getDeclaredFields())
            .anyMatch(it ->
                it.getName().equals(name) && Type.getDescriptor(it.getType()).equals(descriptor))
        || parents.stream().anyMatch(it -> has(it, name, descriptor));
  }

  /** Returns the class; nothing for a primitive type, or if it is missing. */
  private List<Class<?>> load(Type type) {
    if (type.getSort() != Type.OBJECT) {
      return type.getSort() == Type.ARRAY ? load(type.getElementType()) : List.of();
    }
    try {
      return List.of(Class.forName(type.getClassName(), false, getClass().getClassLoader()));
    } catch (ClassNotFoundException | LinkageError absent) {
      report(type.getClassName());
      return List.of();
    }
  }

  private void report(String reference) {
    missing.add(user + ": " + reference);
  }

  private static String simpleName(String internalName) {
    return internalName.substring(internalName.lastIndexOf('/') + 1);
  }
}
