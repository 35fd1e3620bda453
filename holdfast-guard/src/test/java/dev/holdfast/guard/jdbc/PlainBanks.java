package dev.holdfast.guard.jdbc;

import dev.holdfast.guard.testing.AbstractBank;
import dev.holdfast.guard.testing.Applications;
import dev.holdfast.guard.testing.Case;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Wrapper;
import java.util.List;

/** Runs generated programs through {@link FencedDatabase}. */
public class PlainBanks implements Applications {

  @Override
  public AbstractBank start(Site site, Wrapper wrapper) {
    return new PlainBank(
        site.url(Target.PRIMARY),
        site.store,
        site.storeAddress(),
        _ -> wrapper.initializedDataSource());
  }

  @Override
  public AbstractBank startRival(Site site, Target target) {
    return new PlainBank(site.url(target), site.store, site.storeAddress(), pool -> pool);
  }

  @Override
  public boolean runs(Case subject, int program) {
    return program >= Case.FIRST_OF_DATABASE;
  }

  @Override
  public List<String> refusedInCi() {
    return List.of(
        "MARIADB/MEMORY/1/100",
        "MARIADB/MEMORY/1/101",
        "MARIADB/MEMORY/2/102",
        "MARIADB/MEMORY/6",
        "MARIADB/MEMORY/8/101",
        "MARIADB/SQL/1/100",
        "MARIADB/SQL/1/101",
        "MARIADB/SQL/3/102",
        "MARIADB/SQL/5/100",
        "MYSQL/MEMORY/552",
        "POSTGRESQL/MEMORY/1",
        "POSTGRESQL/MEMORY/2",
        "POSTGRESQL/MEMORY/5",
        "POSTGRESQL/MEMORY/7",
        "POSTGRESQL/SQL/1",
        "POSTGRESQL/SQL/6");
  }
}
