package dev.holdfast.spring.boot.properties;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.FencingSettings;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import dev.holdfast.spring.boot.TestContexts;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.ClassPathResource;

/** Tests the configuration metadata that the build generates for IDEs. */
class MetadataTest {

  @Test
  void everyProperty_isKnownToTheStartupCheck() throws Exception {
    assertThat(properties().keySet())
        .containsExactlyInAnyOrderElementsOf(
            // The test starter has the metadata of its own property.
            PropertyNames.ALL.stream().filter(it -> !it.startsWith("test.")).toList());
  }

  @Test
  void initializeSchema_showsNoDefault_becauseNoValueEqualsTheUnsetProperty() throws Exception {
    assertThat(properties().get("fail-fast")).contains("defaultValue");
    assertThat(properties().get("jdbc.initialize-schema"))
        .contains("If unset")
        .doesNotContain("defaultValue");
    TestContexts.runner()
        .run(context ->
            assertThat(context.getBean(FencingSettings.class).initializeSchema())
                .isEqualTo(InitializeSchema.EMBEDDED));
  }

  /** Returns the JSON attributes of each property, by its name without the prefix. */
  private static Map<String, String> properties() throws Exception {
    // Spring Boot's jars have files of the same name.
    URL[] module = {PropertyNames.class.getProtectionDomain().getCodeSource().getLocation()};
    String json;
    try (var loader = new URLClassLoader(module, null)) {
      json =
          new ClassPathResource("META-INF/spring-configuration-metadata.json", loader)
              .getContentAsString(StandardCharsets.UTF_8);
    }
    Matcher property =
        Pattern.compile("\"name\": \"holdfast\\.([^\"]+)\"([^}]*)}")
            .matcher(json.substring(json.indexOf("\"properties\""), json.indexOf("\"hints\"")));
    Map<String, String> properties = new HashMap<>();
    while (property.find()) {
      properties.put(property.group(1), property.group(2));
    }
    return properties;
  }
}
