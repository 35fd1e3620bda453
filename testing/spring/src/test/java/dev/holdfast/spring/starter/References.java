package dev.holdfast.spring.starter;

import java.io.IOException;
import java.lang.classfile.Annotation;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.InterfaceMethodRefEntry;
import java.lang.classfile.constantpool.LoadableConstantEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.constantpool.MethodTypeEntry;
import java.lang.classfile.instruction.ConstantInstruction.LoadConstantInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.Executable;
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

/** Finds the classes, members and annotation elements that bytecode uses and this JVM lacks. */
final class References {

  private final Set<String> missing = new TreeSet<>();
  private String user = "";

  private References() {}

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
        references.check(ClassFile.of().parse(file));
      }
    }
    return references.missing;
  }

  private void check(ClassModel file) {
    user = file.thisClass().asSymbol().displayName().replaceAll("\\$.*", "");
    if (!file.isModuleInfo()) {
      load(file.thisClass().asSymbol()).forEach(this::checkAbstractMethods);
    }
    annotations(file);
    file.fields().forEach(it -> load(it.fieldTypeSymbol()));
    for (MethodModel method : file.methods()) {
      annotations(method);
      load(method.methodTypeSymbol());
      method.code().ifPresent(code -> code.forEach(this::check));
    }
  }

  private void check(CodeElement element) {
    switch (element) {
      case NewObjectInstruction it -> constant(it.className());
      case NewReferenceArrayInstruction it -> constant(it.componentType());
      case TypeCheckInstruction it -> constant(it.type());
      case ExceptionCatch it -> it.catchType().ifPresent(this::constant);
      case LoadConstantInstruction it -> constant(it.constantEntry());
      case FieldInstruction it -> member(it.field());
      case InvokeInstruction it -> member(it.method());
      case InvokeDynamicInstruction it -> {
        load(it.typeSymbol());
        it.invokedynamic().bootstrap().arguments().forEach(this::constant);
      }
      default -> {}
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

  private void annotations(AttributedElement annotated) {
    annotated.findAttribute(Attributes.runtimeVisibleAnnotations()).stream()
        .flatMap(it -> it.annotations().stream())
        .forEach(this::annotation);
  }

  private void annotation(Annotation annotation) {
    for (Class<?> type : load(annotation.classSymbol())) {
      annotation.elements().stream()
          .map(it -> it.name().stringValue())
          .filter(
              name -> Arrays.stream(type.getMethods()).noneMatch(it -> it.getName().equals(name)))
          .forEach(name -> report(type.getSimpleName() + "." + name));
    }
  }

  private void constant(LoadableConstantEntry value) {
    switch (value) {
      case MethodHandleEntry it -> member(it.reference());
      case MethodTypeEntry it -> load(it.asSymbol());
      case ClassEntry it -> load(it.asSymbol());
      default -> {}
    }
  }

  private void member(MemberRefEntry member) {
    String owner = member.owner().asInternalName();
    if (owner.startsWith("java/") || owner.startsWith("[")) {
      return;
    }
    String name = member.name().stringValue();
    String descriptor = member.type().stringValue();
    boolean isInterface = member instanceof InterfaceMethodRefEntry;
    for (Class<?> type : load(member.owner().asSymbol())) {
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
          .anyMatch(it -> descriptor(void.class, it).equals(descriptor));
    }
    List<Class<?>> parents = new ArrayList<>(List.of(type.getInterfaces()));
    if (type != Object.class) {
      parents.add(type.isInterface() ? Object.class : type.getSuperclass());
    }
    return Arrays.stream(type.getDeclaredMethods())
            .anyMatch(it ->
                it.getName().equals(name) && descriptor(it.getReturnType(), it).equals(descriptor))
        || Arrays.stream(type.getDeclaredFields())
            .anyMatch(it ->
                it.getName().equals(name) && it.getType().descriptorString().equals(descriptor))
        || parents.stream().anyMatch(it -> has(it, name, descriptor));
  }

  private static String descriptor(Class<?> result, Executable function) {
    return MethodType.methodType(result, function.getParameterTypes()).descriptorString();
  }

  private void load(MethodTypeDesc type) {
    load(type.returnType());
    type.parameterList().forEach(this::load);
  }

  /** Returns the class; nothing for a primitive type, or if it is missing. */
  private List<Class<?>> load(ClassDesc type) {
    if (!type.isClassOrInterface()) {
      return type.isArray() ? load(type.componentType()) : List.of();
    }
    String name = type.descriptorString().replaceAll("^L|;$", "").replace('/', '.');
    try {
      return List.of(Class.forName(name, false, getClass().getClassLoader()));
    } catch (ClassNotFoundException | LinkageError absent) {
      report(name);
      return List.of();
    }
  }

  private void report(String reference) {
    missing.add(user + ": " + reference);
  }
}
