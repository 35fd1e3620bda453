package dev.holdfast.verification.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ArchitectureTest {

  private static JavaClasses mainClasses;

  @BeforeAll
  static void readClasses() {
    mainClasses = new ClassFileImporter().importPaths(Project.classFolders());
  }

  @Test
  void everySourceFileIsChecked() {
    List<String> names = mainClasses.stream().map(JavaClass::getName).toList();

    assertThat(Project.sourceClassNames()).contains("dev.holdfast.LockClient");
    assertThat(names).containsAll(Project.sourceClassNames());
  }

  @ParameterizedTest
  @EnumSource
  void rule_holdsForMainClasses(ArchitectureRule rule) {
    rule.archRule().check(mainClasses);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void rule_failsForItsFixture(ArchitectureRule rule) {
    JavaClasses violation = new ClassFileImporter().importClasses(rule.violatingClasses());

    assertThat(rule.archRule().evaluate(violation).hasViolation()).isTrue();
  }

  @Test
  void everyExemptionIsNeeded() {
    assertThat(mainClasses.stream().map(JavaClass::getName))
        .containsAll(Exemptions.MAY_USE_THREADS_AND_LOCKS.keySet());
    assertThat(Exemptions.MAY_USE_THREADS_AND_LOCKS.values()).noneMatch(String::isBlank);
  }
}
