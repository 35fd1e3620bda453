package dev.holdfast.zookeeper.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import org.junit.jupiter.api.Test;

/** Version 1 of the stored format. Clients of different releases share it. */
class StoredFormatTest {
  @Test
  void paths() {
    NodePaths paths = new NodePaths("/hf", false);
    assertThat(paths.of(new ResourceId(ResourceKind.LOCK, "123456789")))
        .isEqualTo("/hf/lock/26/123456789");
    assertThat(paths.permits(new ResourceId(ResourceKind.SEMAPHORE, "123456789")))
        .isEqualTo("/hf/semaphore/26/123456789/permits");
    assertThat(paths.contention(255)).isEqualTo("/hf/session/0xff~wait");
    assertThat(NodePaths.escape("../a:b *-_~+%3Aé")).isEqualTo("%2E.%2Fa:b%20*-_%7E%2B%253A%C3%A9");
  }

  @Test
  void entryNames() {
    RequestId id = new RequestId("lock-a.1");
    String name = EntryName.prefix(-1, 3, id) + "0000000007";
    assertThat(EntryName.parse(name))
        .contains(new EntryName("v1~ffffffffffffffff~3~lock-a.1~lock-0000000007", id, -1, 3, 7));
    assertThat(EntryName.minimumHoldPath("/k/" + name))
        .isEqualTo("/k/v1~hold~3~lock-a.1~lock-0000000007");
    assertThat(EntryName.parse(name.replace("v1", "v2")).orElseThrow().units())
        .isEqualTo(Request.ALL);
    assertThat(EntryName.parse("lock-configuration")).isEmpty();
  }

  @Test
  void sessionData() {
    String stored = "v=1 ttl=9000\na.1 2 v=1 name=k";
    SessionData data = SessionData.parse(stored);
    assertThat(data.timeout()).hasSeconds(9);
    assertThat(data.notices())
        .containsExactly(new SessionData.Notice(new RequestId("a.1"), 2, "v=1 name=k"));
    assertThat(data.format()).isEqualTo(stored);
  }
}
