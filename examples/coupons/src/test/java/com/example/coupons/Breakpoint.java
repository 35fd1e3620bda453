package com.example.coupons;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.hibernate.resource.jdbc.spi.StatementInspector;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Stops one customer's sale between its read and its first write, until the process gets input. */
public class Breakpoint implements StatementInspector {

  static final String CUSTOMER = "unlucky";
  static final String REACHED = "The stock has been read";

  @Override
  public String inspect(String sql) {
    if (sql.startsWith("insert into coupon")
        && RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
        && CUSTOMER.equals(current.getRequest().getParameter("customer"))) {
      System.out.println(REACHED);
      try {
        System.in.read();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return sql;
  }
}
