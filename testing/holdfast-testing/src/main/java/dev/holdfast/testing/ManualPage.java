package dev.holdfast.testing;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A page of the manual, for tests that use its settings as they are written. */
public final class ManualPage {
  private static final Pattern PASSWORD_ROW = Pattern.compile("(?m)^\\| `(\\w+_PASSWORD)` \\|");

  private final String text;

  private ManualPage(String text) {
    this.text = text;
  }

  /** Reads a page, whose path is relative to the repository's root. */
  public static ManualPage read(String path) {
    return new ManualPage(ProjectFiles.read(path));
  }

  /** Returns the first code block after a heading. */
  public String block(String heading) {
    return find("(?s)## " + Pattern.quote(heading) + "\n.*?```\\w+\n(.*?)```");
  }

  /** Returns the first group of the first match, and fails if there is none. */
  public String find(String regex) {
    Matcher matcher = Pattern.compile(regex).matcher(text);
    if (!matcher.find()) {
      throw new IllegalArgumentException("The page has no match of " + regex);
    }
    return matcher.group(1);
  }

  /** Returns a value for each variable in the page's table of passwords. */
  public Map<String, String> passwords() {
    return PASSWORD_ROW
        .matcher(text)
        .results()
        .map(row -> row.group(1))
        .collect(Collectors.toMap(variable -> variable, ManualPage::password));
  }

  /** Returns the value that tests give to a password's variable. */
  public static String password(String variable) {
    return "secret-" + variable;
  }
}
