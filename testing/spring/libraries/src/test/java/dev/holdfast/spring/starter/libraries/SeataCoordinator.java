package dev.holdfast.spring.starter.libraries;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.core.exception.TransactionException;
import org.apache.seata.core.model.BranchStatus;
import org.apache.seata.core.model.BranchType;
import org.apache.seata.core.model.GlobalStatus;
import org.apache.seata.core.model.Resource;
import org.apache.seata.rm.DefaultResourceManager;
import org.apache.seata.rm.datasource.DataSourceManager;
import org.apache.seata.rm.datasource.xa.ResourceManagerXA;

/**
 * Stands in for Seata's server. It overrides the resource managers' remote calls, so that Seata's
 * network client never starts. The proxies and the second phase are Seata's own.
 */
final class SeataCoordinator {

  /** {@code rows} are the keys of an AT branch's global locks. */
  record Branch(BranchType type, String resource, String xid, long id, String rows) {}

  /** A global transaction. */
  record Global(String xid, List<Branch> branches) {
    void run(Runnable work) {
      RootContext.bind(xid);
      try {
        work.run();
      } finally {
        RootContext.unbind();
      }
    }

    void commit() throws TransactionException {
      for (Branch it : branches) {
        assertThat(MANAGERS.branchCommit(it.type, xid, it.id, it.resource, null))
            .isEqualTo(BranchStatus.PhaseTwo_Committed);
      }
    }

    void rollBack() throws TransactionException {
      for (int i = branches.size() - 1; i >= 0; i--) {
        Branch it = branches.get(i);
        assertThat(MANAGERS.branchRollback(it.type, xid, it.id, it.resource, null))
            .isEqualTo(BranchStatus.PhaseTwo_Rollbacked);
      }
    }
  }

  private static final DefaultResourceManager MANAGERS = DefaultResourceManager.get();
  private static final Map<String, List<Branch>> BRANCHES = new ConcurrentHashMap<>();
  private static final AtomicLong IDS = new AtomicLong();

  private SeataCoordinator() {}

  /** Must precede the creation of a data source proxy, which registers itself. */
  static void install() {
    DefaultResourceManager.mockResourceManager(BranchType.AT, new At());
    DefaultResourceManager.mockResourceManager(BranchType.XA, new Xa());
  }

  static Global begin() {
    Global global = new Global(UUID.randomUUID().toString(), new CopyOnWriteArrayList<>());
    BRANCHES.put(global.xid, global.branches);
    return global;
  }

  private static Long register(BranchType type, String resource, String xid, String rows) {
    Branch branch = new Branch(type, resource, xid, IDS.incrementAndGet(), rows);
    BRANCHES.get(xid).add(branch);
    return branch.id;
  }

  private static void report(String xid, long id, BranchStatus status) {
    BRANCHES.get(xid).removeIf(it -> it.id == id && status == BranchStatus.PhaseOne_Failed);
  }

  private static final class At extends DataSourceManager {
    @Override
    public void registerResource(Resource resource) {
      getManagedResources().put(resource.getResourceId(), resource);
    }

    @Override
    public Long branchRegister(
        BranchType type, String resource, String client, String xid, String data, String rows) {
      return register(type, resource, xid, rows);
    }

    @Override
    public void branchReport(
        BranchType type, String xid, long id, BranchStatus status, String data) {
      report(xid, id, status);
    }

    @Override
    public GlobalStatus getGlobalStatus(BranchType type, String xid) {
      return GlobalStatus.Begin;
    }

    @Override
    public boolean lockQuery(BranchType type, String resource, String xid, String rows) {
      return true;
    }
  }

  private static final class Xa extends ResourceManagerXA {
    @Override
    public void registerResource(Resource resource) {
      getManagedResources().put(resource.getResourceId(), resource);
    }

    @Override
    public Long branchRegister(
        BranchType type, String resource, String client, String xid, String data, String rows) {
      return register(type, resource, xid, rows);
    }

    @Override
    public void branchReport(
        BranchType type, String xid, long id, BranchStatus status, String data) {
      report(xid, id, status);
    }

    @Override
    public GlobalStatus getGlobalStatus(BranchType type, String xid) {
      return GlobalStatus.Begin;
    }
  }
}
