package dev.holdfast.spring.bytecode;

import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.instruction.ArrayLoadInstruction;
import java.lang.classfile.instruction.ArrayStoreInstruction;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ConvertInstruction;
import java.lang.classfile.instruction.DiscontinuedInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.NewMultiArrayInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandleInfo;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Follows {@code this} through one method's variables and operand stack. Where branches meet, a
 * slot has it only if it does in all of them. As in the JVM, a long or a double takes two slots.
 * Confined to one thread.
 */
final class ThisFlow {

  /**
   * A call, a lambda, a method reference, or a store in an object's field.
   *
   * @param slots the operands that have {@code this}, beginning with any receiver
   */
  record Use(Opcode opcode, MemberRefEntry member, BitSet slots) {
    String owner() {
      return member.owner().asInternalName();
    }

    String name() {
      return member.name().stringValue();
    }

    String signature() {
      return name() + member.type().stringValue();
    }

    boolean isOnThis() {
      return slots.get(0) && opcode != Opcode.INVOKESTATIC;
    }
  }

  /** The variables, followed by the stack, which ends before {@code top}. */
  private record Frame(BitSet slots, int top) {}

  private final List<CodeElement> code;
  private final int variables;
  private final boolean isCoroutine;
  private final Predicate<FieldInstruction> fields;
  private final Map<Label, Integer> positions = new HashMap<>();
  private final Map<Integer, Frame> frames = new HashMap<>();
  private final Map<Integer, Use> uses = new TreeMap<>();
  private final BitSet pending = new BitSet();
  private int position;
  private BitSet slots;
  private int top;

  /**
   * Reads the code.
   *
   * @param parameters the slots that have {@code this} at the start
   * @param fields tells which fields have it
   */
  ThisFlow(CodeModel method, BitSet parameters, Predicate<FieldInstruction> fields) {
    this.fields = fields;
    code = method.elementList();
    variables = ((CodeAttribute) method).maxLocals();
    isCoroutine =
        ClassFiles.signature(method.parent().orElseThrow())
            .matches("invokeSuspend\\(.*|.*Lkotlin/coroutines/Continuation;\\).*");
    for (int i = 0; i < code.size(); i++) {
      if (code.get(i) instanceof LabelTarget target) {
        positions.put(target.label(), i);
      }
    }
    slots = parameters;
    top = variables;
    reach(0);
    // A frame can only lose bits, so this ends.
    while ((position = pending.nextSetBit(0)) >= 0) {
      pending.clear(position);
      Frame frame = Objects.requireNonNull(frames.get(position));
      slots = (BitSet) frame.slots().clone();
      top = frame.top();
      method.exceptionHandlers().forEach(this::reachHandler);
      switch (code.get(position)) {
        case BranchInstruction it -> branch(it);
        case TableSwitchInstruction it -> select(it.cases(), it.defaultTarget());
        case LookupSwitchInstruction it -> select(it.cases(), it.defaultTarget());
        case ReturnInstruction _, ThrowInstruction _, DiscontinuedInstruction _ -> {}
        case CodeElement it -> {
          execute(it);
          reach(position + 1);
        }
      }
    }
  }

  /** In the order of the code. */
  Collection<Use> uses() {
    return uses.values();
  }

  /** The height of the stack; null if no path reaches the label. */
  @Nullable Integer depthAt(Label label) {
    Frame frame = frames.get(positionOf(label));
    return frame == null ? null : frame.top() - variables;
  }

  private void execute(CodeElement element) {
    switch (element) {
      case LoadInstruction it -> push(it.typeKind(), slots.get(it.slot()));
      case StoreInstruction it -> slots.set(it.slot(), pop(it.typeKind().slotSize()).get(0));
      case ConstantInstruction it -> push(it.typeKind(), false);
      case ConvertInstruction it -> replace(it.fromType().slotSize(), it.toType());
      case ArrayLoadInstruction it -> replace(2, it.typeKind());
      case ArrayStoreInstruction it -> pop(2 + it.typeKind().slotSize());
      case NewMultiArrayInstruction it -> replace(it.dimensions(), TypeKind.REFERENCE);
      case OperatorInstruction it -> pop(shrinkage(it));
      case FieldInstruction it -> access(it);
      case InvokeInstruction it ->
          use(it.opcode(), it.method(), call(it.typeSymbol(), it.opcode() != Opcode.INVOKESTATIC));
      case InvokeDynamicInstruction it -> bind(it, call(it.typeSymbol(), false));
      case Instruction it -> execute(it.opcode());
      default -> {}
    }
  }

  private void execute(Opcode opcode) {
    switch (opcode) {
      case NEW -> push(TypeKind.REFERENCE, false);
      case NEWARRAY, ANEWARRAY, INSTANCEOF -> replace(1, TypeKind.REFERENCE);
      case POP, MONITORENTER, MONITOREXIT -> pop(1);
      case POP2 -> pop(2);
      case DUP, DUP_X1, DUP_X2 -> duplicate(1, opcode.bytecode() - Opcode.DUP.bytecode());
      case DUP2, DUP2_X1, DUP2_X2 -> duplicate(2, opcode.bytecode() - Opcode.DUP2.bytecode());
      case SWAP -> {
        duplicate(1, 1);
        pop(1);
      }
      default -> {}
    }
  }

  private static int shrinkage(OperatorInstruction operator) {
    return switch (operator.opcode()) {
      case ARRAYLENGTH, INEG, LNEG, FNEG, DNEG -> 0;
      case LSHL, LSHR, LUSHR -> 1;
      case LCMP, DCMPL, DCMPG -> 3;
      default -> operator.typeKind().slotSize();
    };
  }

  private void access(FieldInstruction field) {
    TypeKind type = TypeKind.from(field.typeSymbol());
    switch (field.opcode()) {
      case PUTFIELD -> use(Opcode.PUTFIELD, field.field(), pop(1 + type.slotSize()));
      case PUTSTATIC -> pop(type.slotSize());
      case GETSTATIC -> push(type, false);
      default -> {
        pop(1);
        push(type, fields.test(field));
      }
    }
  }

  private BitSet call(MethodTypeDesc type, boolean hasReceiver) {
    int size = type.parameterList().stream().mapToInt(it -> TypeKind.from(it).slotSize()).sum();
    return replace(hasReceiver ? size + 1 : size, TypeKind.from(type.returnType()));
  }

  /** What a lambda captures becomes the first parameters of the method with its body. */
  private void bind(InvokeDynamicInstruction lambda, BitSet captured) {
    if (lambda.bootstrapMethod().owner().displayName().equals("LambdaMetafactory")
        && lambda.invokedynamic().bootstrap().arguments().get(1) instanceof MethodHandleEntry to) {
      MemberRefEntry body = to.reference();
      switch (to.kind()) {
        case MethodHandleInfo.REF_newInvokeSpecial -> {}
        case MethodHandleInfo.REF_invokeStatic -> use(Opcode.INVOKESTATIC, body, captured);
        case MethodHandleInfo.REF_invokeSpecial -> use(Opcode.INVOKESPECIAL, body, captured);
        default -> use(Opcode.INVOKEVIRTUAL, body, captured);
      }
    }
  }

  private void use(Opcode opcode, MemberRefEntry member, BitSet operands) {
    uses.put(position, new Use(opcode, member, operands));
  }

  private void branch(BranchInstruction branch) {
    String name = branch.opcode().name();
    pop(name.startsWith("IF_") ? 2 : name.startsWith("IF") ? 1 : 0);
    reach(positionOf(branch.target()));
    if (name.startsWith("IF")) {
      reach(position + 1);
    }
  }

  private void select(List<SwitchCase> cases, Label otherwise) {
    pop(1);
    // Kotlin's other cases resume a function, with the values that it had when it was suspended.
    boolean resumes =
        isCoroutine
            && code.get(position - 1) instanceof FieldInstruction field
            && field.name().equalsString("label");
    cases.stream()
        .filter(it -> !resumes || it.caseValue() == 0)
        .forEach(it -> reach(positionOf(it.target())));
    reach(positionOf(otherwise));
  }

  private void reachHandler(ExceptionCatch block) {
    if (positionOf(block.tryStart()) < position && position < positionOf(block.tryEnd())) {
      // A handler's stack has only the exception.
      reach(positionOf(block.handler()), new Frame(slots.get(0, variables), variables + 1));
    }
  }

  private void reach(int target) {
    reach(target, new Frame(slots.get(0, top), top));
  }

  private void reach(int target, Frame frame) {
    Frame known = frames.get(target);
    if (known != null) {
      frame.slots().and(known.slots());
    }
    if (known == null || !known.slots().equals(frame.slots())) {
      frames.put(target, frame);
      pending.set(target);
    }
  }

  private int positionOf(Label label) {
    return Objects.requireNonNull(positions.get(label));
  }

  private BitSet pop(int size) {
    top -= size;
    BitSet popped = slots.get(top, top + size);
    slots.clear(top, top + size);
    return popped;
  }

  private void push(TypeKind type, boolean isThis) {
    slots.set(top, isThis && type == TypeKind.REFERENCE);
    top += type.slotSize();
  }

  private BitSet replace(int operands, TypeKind result) {
    BitSet popped = pop(operands);
    push(result, false);
    return popped;
  }

  /** Inserts a copy of the top slots beneath them and {@code skipped} more. */
  private void duplicate(int size, int skipped) {
    BitSet moved = pop(skipped + size);
    for (int i = -size; i < skipped + size; i++) {
      slots.set(top++, moved.get(i < 0 ? skipped + size + i : i));
    }
  }
}
