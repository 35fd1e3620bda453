package dev.holdfast.verification.compat;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Release;
import dev.holdfast.testing.ReleasedManual;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.reflect.AccessFlag;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every type and member that the last release's manual names still has its signature. {@code
 * JavaSnippetsTest} runs that manual's examples, and {@code KotlinApiTest} checks the Kotlin API.
 */
@Tag("slow")
class PublicApiTest implements UsesReleases {

  private static final Pattern PUBLIC_TYPE =
      Pattern.compile(
          "dev/holdfast/((guard(/(file|jdbc|redis|spring))?|jdbc|micrometer|shedlock"
              + "|spring(/(boot|integration|test))?)/)?[\\w$]+"
              + "|dev/holdfast/(etcd/EtcdEntry|spi/(TimeSource|Scheduler|LockStoreProvider)).*");

  private static final Pattern CODE = Pattern.compile("(?s)```.*?```|`[^`]+`");

  /** A word, and for a constructor also the words {@code new Type}. */
  private static final Pattern NAME = Pattern.compile("new \\w+|\\w+");

  /** Each has its step in docs/upgrading.md. */
  private static final List<String> BREAKS =
      List.of("Locks.releaseAfterTransaction", "Locks.unlockAfterTransaction");

  private record Member(String name, String descriptor) {}

  @Test
  void namesInTheReleasedManual_keepTheirSignatures() throws IOException {
    Set<String> shown = namesInTheManual();
    List<String> missing = new ArrayList<>();
    for (ClassModel released : releasedTypes()) {
      String type = released.thisClass().asInternalName().replaceAll(".*/", "");
      List<String> path = List.of(type.split("\\$", -1));
      Optional<ClassModel> today = today(released.thisClass().asInternalName());
      if (today.isPresent()) {
        Set<Member> kept = withInheritedMembers(today.get()).collect(toSet());
        members(released)
            .filter(it ->
                shown.contains(it.name().equals("<init>") ? "new " + path.getLast() : it.name()))
            .filter(it -> !kept.contains(it))
            .forEach(it -> missing.add(type + "." + it.name()));
      } else if (shown.containsAll(path)) {
        missing.add(type);
      }
    }

    assertThat(missing).containsExactlyInAnyOrderElementsOf(BREAKS);
  }

  private static Set<String> namesInTheManual() throws IOException {
    return ReleasedManual.pages().values().stream()
        .flatMap(page -> CODE.matcher(page).results())
        .flatMap(code -> NAME.matcher(code.group()).results().map(MatchResult::group))
        .flatMap(name -> Stream.of(name, name.replace("new ", "")))
        .collect(toSet());
  }

  private static List<ClassModel> releasedTypes() throws IOException {
    List<ClassModel> types = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Releases.classes(Release.last()))) {
      for (Path file : files.filter(it -> it.toString().endsWith(".class")).toList()) {
        ClassModel type = ClassFile.of().parse(file);
        if (isPublic(type) && PUBLIC_TYPE.matcher(type.thisClass().asInternalName()).matches()) {
          types.add(type);
        }
      }
    }
    return types;
  }

  /** Reads the class file, because Spring Boot is not on this class path. */
  private static Optional<ClassModel> today(String internalName) {
    try (InputStream in = ClassLoader.getSystemResourceAsStream(internalName + ".class")) {
      return in == null
          ? Optional.empty()
          : Optional.of(ClassFile.of().parse(in.readAllBytes())).filter(PublicApiTest::isPublic);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isPublic(ClassModel type) {
    return type.flags().has(AccessFlag.PUBLIC);
  }

  private static Stream<Member> members(ClassModel type) {
    return Stream.concat(
        type.methods().stream()
            .filter(it -> it.flags().has(AccessFlag.PUBLIC))
            .map(it -> new Member(it.methodName().stringValue(), it.methodType().stringValue())),
        type.fields().stream()
            .filter(it -> it.flags().has(AccessFlag.PUBLIC))
            .map(it -> new Member(it.fieldName().stringValue(), it.fieldType().stringValue())));
  }

  private static Stream<Member> withInheritedMembers(ClassModel type) {
    return Stream.concat(
        members(type),
        Stream.concat(type.superclass().stream(), type.interfaces().stream())
            .flatMap(parent -> today(parent.asInternalName()).stream())
            .flatMap(PublicApiTest::withInheritedMembers)
            .filter(it -> !it.name().equals("<init>")));
  }
}
