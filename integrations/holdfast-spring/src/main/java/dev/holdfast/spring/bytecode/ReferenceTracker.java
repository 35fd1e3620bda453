package dev.holdfast.spring.bytecode;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/**
 * Follows one object reference through a method's variables and operand stack, in a single pass.
 * Where branches meet, a slot has the reference if it does in any of them. A backward jump takes
 * effect in the next pass. As in the JVM, a long or a double takes two slots. Confined to one
 * thread.
 */
abstract class ReferenceTracker extends MethodVisitor implements Opcodes {

  /** The bits are the slots that have the reference. */
  private record State(BitSet variables, BitSet stack, int depth) {}

  private record TryBlock(Label start, Label end, Label handler) {}

  private final Map<Label, State> jumps = new HashMap<>();
  private final Map<Label, Integer> positions = new HashMap<>();
  private final List<TryBlock> tryBlocks = new ArrayList<>();
  private final Map<Integer, BitSet> loops;
  private boolean foundMoreInLoops;
  private final BitSet variables = new BitSet();
  private final BitSet stack = new BitSet();
  private int depth;

  /** Takes the slots of the parameters, including any receiver, that have the reference. */
  ReferenceTracker(BitSet parameters) {
    this(parameters, new HashMap<>());
  }

  /**
   * Prepares one of several passes over a method.
   *
   * @param loops shared by the passes: the variables that have the reference at a backward jump, by
   *     the position of its target among the labels
   */
  ReferenceTracker(BitSet parameters, Map<Integer, BitSet> loops) {
    super(SpringAsmInfo.ASM_VERSION);
    this.loops = loops;
    variables.or(parameters);
  }

  /** The method passes the reference to another in these slots, or binds it to a lambda. */
  abstract void onCall(Handle callee, BitSet parameters);

  abstract void onFieldStore(String owner, String field);

  abstract boolean isInField(String owner, String field);

  int depth() {
    return depth;
  }

  /** Whether another pass would see the reference in more places. */
  boolean hasFoundMoreInLoops() {
    return foundMoreInLoops;
  }

  boolean isOnTop() {
    return depth > 0 && stack.get(depth - 1);
  }

  /** Declares that the last instruction has pushed the reference. */
  void markTop() {
    stack.set(depth - 1);
  }

  void markVariable(int variable) {
    variables.set(variable);
  }

  private BitSet pop(int slots) {
    int top = depth;
    // Unreachable code can pop more than it has pushed.
    depth = Math.max(0, depth - slots);
    BitSet popped = stack.get(depth, top);
    stack.clear(depth, top);
    return popped;
  }

  private void push(BitSet values, int slots) {
    for (int i = 0; i < slots; i++) {
      stack.set(depth++, values.get(i));
    }
  }

  /** Replaces operands with a result that is not the reference. */
  private BitSet replace(int operands, int results) {
    BitSet popped = pop(operands);
    depth += results;
    return popped;
  }

  /** Inserts a copy of the top slots beneath them and {@code skipped} more. */
  private void duplicate(int slots, int skipped) {
    BitSet top = pop(skipped + slots);
    push(top.get(skipped, skipped + slots), slots);
    push(top, skipped + slots);
  }

  @Override
  public void visitInsn(int opcode) {
    switch (opcode) {
      case DUP, DUP_X1, DUP_X2 -> duplicate(1, opcode - DUP);
      case DUP2, DUP2_X1, DUP2_X2 -> duplicate(2, opcode - DUP2);
      case SWAP -> {
        duplicate(1, 1);
        pop(1);
      }
      case IRETURN, LRETURN, FRETURN, DRETURN, ARETURN, RETURN, ATHROW -> endBlock();
      case ACONST_NULL, FCONST_0, FCONST_1, FCONST_2, I2L, I2D, F2L, F2D -> depth++;
      case ICONST_M1, ICONST_0, ICONST_1, ICONST_2, ICONST_3, ICONST_4, ICONST_5 -> depth++;
      case LCONST_0, LCONST_1, DCONST_0, DCONST_1 -> depth += 2;
      case NOP, LALOAD, DALOAD, ARRAYLENGTH, INEG, LNEG, FNEG, DNEG -> {}
      case I2F, L2D, F2I, D2L, I2B, I2C, I2S -> {}
      case POP2, LADD, LSUB, LMUL, LDIV, LREM, LAND, LOR, LXOR -> pop(2);
      case DADD, DSUB, DMUL, DDIV, DREM -> pop(2);
      case IASTORE, FASTORE, AASTORE, BASTORE, CASTORE, SASTORE, LCMP, DCMPL, DCMPG -> pop(3);
      case LASTORE, DASTORE -> pop(4);
      default -> pop(1);
    }
  }

  @Override
  public void visitVarInsn(int opcode, int variable) {
    switch (opcode) {
      case ALOAD -> stack.set(depth++, variables.get(variable));
      case ILOAD, FLOAD -> depth++;
      case LLOAD, DLOAD -> depth += 2;
      case LSTORE, DSTORE -> pop(2);
      default -> {
        variables.set(variable, pop(1).get(0));
        if (variables.get(variable)) {
          reachHandlers();
        }
      }
    }
  }

  @Override
  public void visitIntInsn(int opcode, int operand) {
    replace(opcode == NEWARRAY ? 1 : 0, 1);
  }

  @Override
  public void visitLdcInsn(Object value) {
    depth += value instanceof Long || value instanceof Double ? 2 : 1;
  }

  @Override
  public void visitTypeInsn(int opcode, String type) {
    if (opcode != CHECKCAST) {
      replace(opcode == NEW ? 0 : 1, 1);
    }
  }

  @Override
  public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
    replace(dimensions, 1);
  }

  @Override
  public void visitFieldInsn(int opcode, String owner, String field, String descriptor) {
    int size = Type.getType(descriptor).getSize();
    int receiver = opcode == GETFIELD || opcode == PUTFIELD ? 1 : 0;
    if (opcode == GETFIELD || opcode == GETSTATIC) {
      replace(receiver, size);
      stack.set(depth - 1, isInField(owner, field));
    } else if (pop(receiver + size).get(receiver)) {
      onFieldStore(owner, field);
    }
  }

  @Override
  public void visitMethodInsn(
      int opcode, String owner, String name, String descriptor, boolean isInterface) {
    BitSet parameters = invoke(descriptor, opcode != INVOKESTATIC);
    int kind =
        switch (opcode) {
          case INVOKESTATIC -> H_INVOKESTATIC;
          case INVOKESPECIAL -> H_INVOKESPECIAL;
          default -> H_INVOKEVIRTUAL;
        };
    if (!parameters.isEmpty()) {
      onCall(new Handle(kind, owner, name, descriptor, isInterface), parameters);
    }
  }

  /** What a lambda captures becomes the first parameters of the method with its body. */
  @Override
  public void visitInvokeDynamicInsn(
      String name, String descriptor, Handle bootstrap, Object... arguments) {
    BitSet captured = invoke(descriptor, false);
    if (!captured.isEmpty()
        && bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")
        && arguments[1] instanceof Handle body
        && body.getTag() != H_NEWINVOKESPECIAL) {
      onCall(body, captured);
    }
  }

  private BitSet invoke(String descriptor, boolean hasReceiver) {
    int slots = hasReceiver ? 1 : 0;
    for (Type parameter : Type.getArgumentTypes(descriptor)) {
      slots += parameter.getSize();
    }
    return replace(slots, Type.getReturnType(descriptor).getSize());
  }

  @Override
  public void visitJumpInsn(int opcode, Label target) {
    if (opcode == GOTO) {
      jumpTo(target);
      endBlock();
    } else {
      pop(opcode >= IF_ICMPEQ && opcode <= IF_ACMPNE ? 2 : 1);
      jumpTo(target);
    }
  }

  @Override
  public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... cases) {
    visitLookupSwitchInsn(otherwise, new int[0], cases);
  }

  @Override
  public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] cases) {
    pop(1);
    List.of(cases).forEach(this::jumpTo);
    visitJumpInsn(GOTO, otherwise);
  }

  @Override
  public void visitTryCatchBlock(Label start, Label end, Label handler, @Nullable String type) {
    tryBlocks.add(new TryBlock(start, end, handler));
  }

  @Override
  public void visitLabel(Label label) {
    State jump = jumps.get(label);
    if (jump != null) {
      variables.or(jump.variables());
      stack.or(jump.stack());
      depth = jump.depth();
    }
    variables.or(loops.getOrDefault(positions.size(), new BitSet()));
    positions.put(label, positions.size());
    reachHandlers();
  }

  private void reachHandlers() {
    for (TryBlock block : tryBlocks) {
      if (positions.containsKey(block.start()) && !positions.containsKey(block.end())) {
        // A handler's stack has only the exception.
        stateAt(block.handler(), 1).variables().or(variables);
      }
    }
  }

  private void jumpTo(Label target) {
    Integer passed = positions.get(target);
    if (passed != null) {
      BitSet known = loops.computeIfAbsent(passed, absent -> new BitSet());
      int before = known.cardinality();
      known.or(variables);
      foundMoreInLoops |= known.cardinality() > before;
    }
    State state = stateAt(target, depth);
    state.variables().or(variables);
    state.stack().or(stack);
  }

  private State stateAt(Label target, int targetDepth) {
    return jumps.computeIfAbsent(
        target, absent -> new State(new BitSet(), new BitSet(), targetDepth));
  }

  /** Only a jump reaches the next instruction. */
  private void endBlock() {
    pop(depth);
    variables.clear();
  }
}
