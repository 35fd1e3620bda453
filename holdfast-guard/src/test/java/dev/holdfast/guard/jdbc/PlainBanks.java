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
  public List<String> modules() {
    return List.of("holdfast-core", "holdfast-guard", "holdfast-jdbc");
  }
}
