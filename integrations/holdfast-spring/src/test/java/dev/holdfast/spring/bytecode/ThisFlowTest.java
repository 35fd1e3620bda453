package dev.holdfast.spring.bytecode;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.classfile.Attributes;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.StackMapFrameInfo;
import java.lang.classfile.attribute.StackMapFrameInfo.SimpleVerificationTypeInfo;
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

/** One miscounted slot would confuse a call's receiver with its arguments. */
class ThisFlowTest {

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
    List<Integer> differences = new ArrayList<>();
    for (MethodModel method : ClassFiles.read(type, ClassFiles.internalName(type)).methods()) {
      for (CodeModel code : method.code().stream().toList()) {
        ThisFlow flow = new ThisFlow(code, new BitSet(), _ -> false);
        code.findAttribute(Attributes.stackMapTable()).stream()
            .flatMap(it -> it.entries().stream())
            .forEach(it -> differences.add(flow.depthAt(it.target()) - depth(it)));
      }
    }
    assertThat(differences).containsOnly(0);
  }

  private static int depth(StackMapFrameInfo frame) {
    var wide = List.of(SimpleVerificationTypeInfo.LONG, SimpleVerificationTypeInfo.DOUBLE);
    return frame.stack().stream().mapToInt(it -> wide.contains(it) ? 2 : 1).sum();
  }
}
