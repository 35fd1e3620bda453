package dev.holdfast.spring.starter.libraries;

import com.baomidou.dynamic.datasource.annotation.DSTransactional;
import dev.holdfast.spring.Locked;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

/** An application on dynamic-datasource, which runs the work that a test passes in. */
@Import({DynamicBank.Fenced.class, DynamicBank.Unlocked.class})
class DynamicBank {

  /** Where {@code @DSTransactional} is, seen from the fenced method. */
  enum Placement {
    METHOD,
    NESTED,
    CALLER
  }

  enum Access {
    JDBC_TEMPLATE,
    MYBATIS
  }

  interface Balances {
    @Select("SELECT balance FROM account WHERE id = #{id}")
    long read(long id);

    @Update("UPDATE account SET balance = #{balance} WHERE id = #{id}")
    void write(long id, long balance);
  }

  private record JdbcBalances(JdbcTemplate jdbc) implements Balances {
    @Override
    public long read(long id) {
      return jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Long.class, id);
    }

    @Override
    public void write(long id, long balance) {
      jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance, id);
    }
  }

  static class Fenced {
    @Locked(name = "account:#{#id}", fenced = true, waitFor = "30s")
    public void run(long id, Runnable work) {
      work.run();
    }

    @Locked(name = "account:#{#id}", fenced = true, waitFor = "30s")
    @DSTransactional
    public void inTransaction(long id, Runnable work) {
      work.run();
    }
  }

  static class Unlocked {
    @DSTransactional
    public void inTransaction(Runnable work) {
      work.run();
    }
  }

  private final Fenced fenced;
  private final Unlocked unlocked;
  private final Map<Access, Balances> balances;

  DynamicBank(Fenced fenced, Unlocked unlocked, JdbcTemplate jdbc, DataSource source)
      throws Exception {
    this.fenced = fenced;
    this.unlocked = unlocked;
    SqlSessionFactoryBean factory = new SqlSessionFactoryBean();
    factory.setDataSource(source);
    SqlSessionTemplate session = new SqlSessionTemplate(factory.getObject());
    session.getConfiguration().addMapper(Balances.class);
    balances =
        Map.of(
            Access.JDBC_TEMPLATE,
            new JdbcBalances(jdbc),
            Access.MYBATIS,
            session.getMapper(Balances.class));
  }

  /** Starts an instance with a URL for each routing key. The default key is "primary". */
  static DynamicBank start(Deployment deployment, Map<String, String> urls) {
    String prefix = "spring.datasource.dynamic.";
    List<String> properties =
        new ArrayList<>(
            List.of("enabled=true", "strict=true", "primary=primary", "hikari.min-idle=1"));
    urls.forEach((key, url) -> {
      properties.add("datasource." + key + ".url=" + url);
      properties.add("datasource." + key + ".type=com.zaxxer.hikari.HikariDataSource");
    });
    return deployment.start(
        DynamicBank.class, properties.stream().map(prefix::concat).toArray(String[]::new));
  }

  void inTransaction(Placement placement, Access access, long id, Consumer<Balances> work) {
    Runnable body = () -> work.accept(balances.get(access));
    switch (placement) {
      case METHOD -> fenced.inTransaction(id, body);
      case NESTED -> fenced.run(id, () -> unlocked.inTransaction(body));
      case CALLER -> unlocked.inTransaction(() -> fenced.run(id, body));
    }
  }

  void inCallersTransaction(Runnable caller) {
    unlocked.inTransaction(caller);
  }

  long read(long id) {
    return balances.get(Access.JDBC_TEMPLATE).read(id);
  }

  void fenced(Access access, long id, Consumer<Balances> work) {
    fenced.run(id, () -> work.accept(balances.get(access)));
  }
}
