package dev.holdfast.cli;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Says where the connection settings came from, since an inherited variable is easily overlooked.
 */
final class SettingSources {
  private SettingSources() {}

  /** Returns a text without secrets; empty for the embedded Redis, which has no settings. */
  static String describe(
      Optional<String> store,
      @Nullable String urlOption,
      Optional<String> passwordSource,
      Optional<String> previousSource) {
    if (store.isEmpty()) {
      return "";
    }
    return "address from "
        + (urlOption != null ? "--url" : "HOLDFAST_URL")
        + passwordSource.map(source -> ", password from " + source).orElse("")
        + previousSource.map(source -> ", previous store from " + source).orElse("");
  }
}
