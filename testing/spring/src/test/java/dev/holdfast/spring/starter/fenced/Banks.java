package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.AbstractBank;
import dev.holdfast.guard.testing.Applications;
import dev.holdfast.guard.testing.Case;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Traits;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.guard.testing.Wrapper;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.util.List;

/**
 * Runs generated programs through the annotation and the template. The guard module has the others.
 * Each database has its own test class, so that they can run in parallel JVMs.
 */
public final class Banks implements Applications {

  @Override
  public AbstractBank start(Site site, Wrapper wrapper) {
    Access access = wrapper.traits.has(Trait.HIBERNATE_PROVIDER) ? Access.JPA : Access.JDBC;
    Bank.Setup setup = Bank.Setup.on(site, Target.PRIMARY, access);
    if (!wrapper.traits.has(Trait.REPLICA)) {
      setup.with(Bank.SHORT_WAIT);
    }
    return setup.through(wrapper).start();
  }

  @Override
  public AbstractBank startRival(Site site, Target target) {
    return Bank.Setup.on(site, target).with(Bank.SHORT_WAIT).start();
  }

  @Override
  public boolean runs(Case subject, int program) {
    // Only here can a wrapper lend FencedDatabase a connection of a pool that Spring has proxied.
    Traits traits = subject.traits();
    return program < Case.FIRST_OF_DATABASE
        || (traits.has(Trait.SHARES) && traits.has(Trait.POOL_IS_BEAN));
  }

  @Override
  public List<String> refusedInCi() {
    return List.of(
        "MARIADB/MEMORY/0/50",
        "MARIADB/MEMORY/2/1",
        "MARIADB/MEMORY/2/2",
        "MARIADB/MEMORY/8/0",
        "MARIADB/SQL/3/50",
        "MARIADB/SQL/9/0",
        "MARIADB/SQL/9/1",
        "MYSQL/SQL/1650/1",
        "POSTGRESQL/SQL/0/2",
        "POSTGRESQL/SQL/8/5");
  }
}
