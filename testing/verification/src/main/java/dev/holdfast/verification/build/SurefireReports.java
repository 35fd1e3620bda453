package dev.holdfast.verification.build;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** Reads what only Surefire's XML reports have: why a test was skipped, and what it logged. */
final class SurefireReports {

  /** As in {@code testing/spring/lines/3.4}. */
  private static final int MODULE_DEPTH_MAX = 4;

  /**
   * The details of one test class.
   *
   * @param skipReasons one for each skipped test
   * @param failedOutput by method name, what failed tests wrote to standard output and error
   */
  record Details(String module, List<String> skipReasons, Map<String, List<String>> failedOutput) {
    static final Details NONE = new Details("", List.of(), Map.of());
  }

  private final List<File> modules;

  SurefireReports(Path root) {
    modules = modules(root.toAbsolutePath().toFile(), MODULE_DEPTH_MAX).toList();
  }

  private static Stream<File> modules(File folder, int depth) {
    File[] children = depth == 0 ? null : folder.listFiles(File::isDirectory);
    return Stream.concat(
        Stream.of(folder).filter(it -> new File(it, "pom.xml").exists()),
        Stream.ofNullable(children)
            .flatMap(Stream::of)
            .filter(child -> !child.getName().equals("target"))
            .flatMap(child -> modules(child, depth - 1)));
  }

  /** Reads the newest report of a class, since several modules run the same contracts. */
  Details read(String testClass, int skipped) {
    return modules.stream()
        .filter(module -> report(module, testClass).exists())
        .max(Comparator.comparingLong(module -> report(module, testClass).lastModified()))
        .flatMap(module -> parse(report(module, testClass)).map(it -> details(module, it, skipped)))
        .orElse(Details.NONE);
  }

  private static File report(File module, String testClass) {
    return new File(module, "target/surefire-reports/TEST-" + testClass + ".xml");
  }

  private static Optional<Element> parse(File report) {
    try {
      DocumentBuilder parser = DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder();
      parser.setErrorHandler(new DefaultHandler());
      return Optional.of(parser.parse(report).getDocumentElement());
    } catch (IOException | SAXException | ParserConfigurationException e) {
      // Another suite is rewriting it. The counts come from the log, so only details are missing.
      return Optional.empty();
    }
  }

  private static Details details(File module, Element suite, int skipped) {
    List<String> skipReasons = new ArrayList<>();
    Map<String, List<String>> failedOutput = new HashMap<>();
    for (Element test : elements(suite, "testcase")) {
      elements(test, "skipped").forEach(it -> skipReasons.add(reason(test, it)));
      if (!elements(test, "failure").isEmpty() || !elements(test, "error").isEmpty()) {
        List<String> output =
            failedOutput.computeIfAbsent(
                methodName(test.getAttribute("name")), name -> new ArrayList<>());
        for (String stream : List.of("system-out", "system-err")) {
          elements(test, stream).forEach(it -> output.addAll(lines(it)));
        }
      }
    }
    // The report also has the runs of this class by earlier suites in the same JVM.
    skipReasons.subList(0, Math.max(0, skipReasons.size() - skipped)).clear();
    return new Details(module.getName(), skipReasons, failedOutput);
  }

  /** Drops the parameters and the case number, which the log and the report spell differently. */
  static String methodName(String test) {
    return test.replaceFirst("(?s)\\W.*", "");
  }

  /** A disabled test has a message; one whose assumption failed has a stack trace instead. */
  private static String reason(Element test, Element skipped) {
    String reason =
        skipped.hasAttribute("message")
            ? skipped.getAttribute("message")
            : lines(skipped).stream().findFirst().orElse("");
    reason = reason.replaceFirst("^(\\S+Exception: )?(Assumption failed: )?", "");
    return reason.isBlank() || reason.startsWith("assumption is not")
        ? "no reason given in " + test.getAttribute("classname")
        : reason;
  }

  private static List<String> lines(Element element) {
    return element.getTextContent().lines().toList();
  }

  private static List<Element> elements(Element parent, String tag) {
    NodeList nodes = parent.getElementsByTagName(tag);
    return IntStream.range(0, nodes.getLength()).mapToObj(i -> (Element) nodes.item(i)).toList();
  }
}
