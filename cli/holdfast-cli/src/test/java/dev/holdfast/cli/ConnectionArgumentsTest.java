package dev.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConnectionArgumentsTest {

  @Test
  void passwordWithAnUnescapedAmpersand_isNotSuggestedInPart() {
    assertThat(suggestions("jdbc:mariadb://db/shop?password=hunter&s3cret"))
        .doesNotContain("hunter", "s3cret")
        .contains("the same --url");
    assertThat(suggestions("jdbc:mariadb://db/shop?password=hunter&user=app"))
        .doesNotContain("hunter")
        .contains("mariadb://db/shop?user=app");
  }

  private static String suggestions(String url) {
    ConnectionArguments arguments = new ConnectionArguments();
    arguments.addAddress("--url", "--url", url, false);
    return arguments.toSuggestions().toString();
  }
}
