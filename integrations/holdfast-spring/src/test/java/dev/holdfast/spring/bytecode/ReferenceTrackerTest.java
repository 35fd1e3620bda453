package dev.holdfast.spring.bytecode;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/** One miscounted slot would confuse a call's receiver with its arguments. */
class ReferenceTrackerTest {

  private final List<Integer> differences = new ArrayList<>();

  private final class FrameComparison extends ReferenceTracker {
    FrameComparison() {
      super(new BitSet());
    }

    @Override
    public void visitFrame(int type, int variables, Object[] locals, int size, Object[] stack) {
      int slots =
          Arrays.stream(stack, 0, size)
              .mapToInt(it -> LONG.equals(it) || DOUBLE.equals(it) ? 2 : 1)
              .sum();
      differences.add(depth() - slots);
    }

    @Override
    void onCall(Handle callee, BitSet parameters) {}

    @Override
    void onFieldStore(String owner, String field) {}

    @Override
    boolean isInField(String owner, String field) {
      return false;
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        Arrays.class,
        BigDecimal.class,
        BigInteger.class,
        ConcurrentHashMap.class,
        Math.class,
        Pattern.class
      })
  void stackDepth_matchesTheFramesThatTheCompilerRecorded(Class<?> type) {
    ClassVisitor methods =
        new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] exceptions) {
            return new FrameComparison();
          }
        };
    CallsOnThis.read(type, Type.getInternalName(type)).accept(methods, ClassReader.EXPAND_FRAMES);
    assertThat(differences).containsOnly(0);
  }
}
