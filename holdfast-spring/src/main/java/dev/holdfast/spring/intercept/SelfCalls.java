package dev.holdfast.spring.intercept;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/** Looks in a class for calls of its own guarded methods, which pass the proxy by. */
final class SelfCalls {

  private SelfCalls() {}

  /**
   * Looks through the files of the class and of those that it extends.
   *
   * @param guarded the guarded methods, as name and descriptor
   * @return who calls what, in words; empty if there is nothing, or the files can't be read
   */
  static List<String> in(Class<?> type, Set<String> guarded) {
    List<String> found = new ArrayList<>();
    Class<?> next = type;
    while (next != null && next != Object.class) {
      found.addAll(inFile(next, guarded));
      next = next.getSuperclass();
    }
    return found;
  }

  private static List<String> inFile(Class<?> type, Set<String> guarded) {
    List<String> found = new ArrayList<>();
    try (InputStream file = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
      if (file != null) {
        new ClassReader(file)
            .accept(new Calls(Type.getInternalName(type), guarded, found), ClassReader.SKIP_FRAMES);
      }
    } catch (IOException | RuntimeException unreadable) {
      // A class of a newer Java than this Spring knows: there is no warning then.
      return List.of();
    }
    return found;
  }

  private static final class Calls extends ClassVisitor {

    private final String owner;
    private final Set<String> guarded;
    private final List<String> found;

    Calls(String owner, Set<String> guarded, List<String> found) {
      super(SpringAsmInfo.ASM_VERSION);
      this.owner = owner;
      this.guarded = guarded;
      this.found = found;
    }

    @Override
    public @Nullable MethodVisitor visitMethod(
        int access,
        String caller,
        String descriptor,
        @Nullable String signature,
        String @Nullable [] exceptions) {
      if ((access & (Opcodes.ACC_BRIDGE | Opcodes.ACC_STATIC)) != 0) {
        // A bridge only forwards to the overriding method, and a static method has no this.
        return null;
      }
      return new MethodVisitor(SpringAsmInfo.ASM_VERSION) {
        @Override
        public void visitMethodInsn(
            int opcode, String in, String name, String itsDescriptor, boolean ofInterface) {
          boolean virtual = opcode == Opcodes.INVOKEVIRTUAL;
          if (virtual && in.equals(owner) && guarded.contains(name + itsDescriptor)) {
            found.add(caller + " calls " + name);
          }
        }

        @Override
        public void visitInvokeDynamicInsn(
            String name, String itsDescriptor, Handle bootstrap, Object... arguments) {
          for (Object argument : arguments) {
            // A reference such as this::name.
            if (argument instanceof Handle handle
                && handle.getTag() == Opcodes.H_INVOKEVIRTUAL
                && handle.getOwner().equals(owner)
                && guarded.contains(handle.getName() + handle.getDesc())) {
              found.add(caller + " calls " + handle.getName());
            }
          }
        }
      };
    }
  }
}
