package dev.holdfast.zookeeper.connection;

import dev.holdfast.Credentials;
import dev.holdfast.spi.CredentialsSource;
import dev.holdfast.spi.StoreContext;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;

/**
 * The digest identities of a session and the ACL of the nodes that it creates. Thread-safe.
 *
 * <p>ZooKeeper accepts any digest password and derives an identity from it. A wrong password
 * therefore appears only as a missing permission, and a changed password adds a second identity to
 * the session.
 */
final class AccessControl {

  private final ZooKeeper client;
  private final ZooKeeperOptions options;
  private final Optional<CredentialsSource> source;
  private final ZooKeeperErrors errors;
  private final Set<String> logins = ConcurrentHashMap.newKeySet();
  private volatile List<ACL> acl = ZooDefs.Ids.CREATOR_ALL_ACL;

  AccessControl(
      ZooKeeper client, ZooKeeperOptions options, StoreContext context, ZooKeeperErrors errors) {
    this.client = client;
    this.options = options;
    this.source = context.credentials();
    this.errors = errors;
  }

  List<ACL> acl() {
    return acl;
  }

  /**
   * Whether the credentials or the ACL can change. If so, {@link #refresh} must be called
   * periodically, because watches do not report ACL changes.
   */
  boolean canChange() {
    return options.authenticated() || !acl.equals(ZooDefs.Ids.OPEN_ACL_UNSAFE);
  }

  /** Authenticates with the current credentials and reads the chroot's ACL. */
  CompletionStage<Void> refresh() {
    CompletionStage<Optional<Credentials>> credentials =
        source.isPresent()
            ? source.get().fetch().thenApply(Optional::of)
            : CompletableFuture.completedFuture(options.password().map(Credentials::ofPassword));
    return credentials
        .thenAccept(current -> current.ifPresent(this::authenticate))
        .thenCompose(done -> readChrootAcl())
        .thenAccept(this::selectAcl);
  }

  private void authenticate(Credentials credentials) {
    String user = credentials.username().isEmpty() ? options.user() : credentials.username();
    if (user.isEmpty() || user.contains(":")) {
      throw errors.refused(
          "digest authentication needs a user name without ':', from the address or the credentials supplier",
          "");
    }
    String login = user + ":" + credentials.password();
    if (logins.add(login)) {
      client.addAuthInfo("digest", login.getBytes(StandardCharsets.UTF_8));
    }
  }

  private CompletableFuture<List<ACL>> readChrootAcl() {
    CompletableFuture<List<ACL>> result = new CompletableFuture<>();
    client.getACL(
        "/",
        null,
        (code, path, _, entries, stat) -> {
          if (code == Code.OK.intValue()) {
            result.complete(entries);
          } else if (code == Code.NONODE.intValue()) {
            result.completeExceptionally(
                errors.refused(
                    "the chroot %1$s does not exist; correct the address, or run: zkCli.sh create %1$s"
                        .formatted(options.chroot()),
                    ""));
          } else {
            result.completeExceptionally(KeeperException.create(Code.get(code), "/"));
          }
        },
        null);
    return result;
  }

  private void selectAcl(List<ACL> chrootAcl) {
    acl =
        switch (options.aclMode()) {
          case OPEN -> ZooDefs.Ids.OPEN_ACL_UNSAFE;
          case CREATOR -> ZooDefs.Ids.CREATOR_ALL_ACL;
          case INHERIT -> {
            // Without the admin permission, the server masks password hashes. Nodes created with a
            // masked ACL would be inaccessible.
            if (chrootAcl.stream()
                .map(ACL::getId)
                .anyMatch(id -> id.getScheme().equals("digest") && id.getId().endsWith(":x"))) {
              throw errors.refused(
                  "no permission to copy the chroot's ACL; check the credentials, and grant this client cdrwa or set acl=creator or acl=open",
                  "");
            }
            yield chrootAcl;
          }
        };
  }
}
