package dev.holdfast;

import java.util.Objects;

/**
 * A user name and password for a store: see {@link LockClientBuilder#credentials}.
 *
 * @param username the user; empty for the user in the address, or the store's default user
 * @param password the password or access token
 */
public record Credentials(String username, String password) {

  /**
   * Rejects null.
   *
   * @param username the user; may be empty
   * @param password the password or access token
   */
  public Credentials {
    Objects.requireNonNull(username, "username");
    Objects.requireNonNull(password, "password");
  }

  /**
   * Credentials for the user in the address, or the store's default user.
   *
   * @param password the password or access token
   * @return credentials with an empty user name
   */
  public static Credentials ofPassword(String password) {
    return new Credentials("", password);
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return "Credentials[username=" + username + "]";
  }
}
