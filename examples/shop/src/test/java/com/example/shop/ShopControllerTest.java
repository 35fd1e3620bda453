package com.example.shop;

import static org.mockito.Mockito.when;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;

/** A fenced bean can be mocked like any other, without a database. */
@SpringJUnitConfig(ShopControllerTest.Web.class)
@TestPropertySource(properties = "holdfast.url=memory:")
class ShopControllerTest {

  @ImportAutoConfiguration(HoldfastAutoConfiguration.class)
  @Import({ShopController.class, Shop.class})
  static class Web {}

  @MockitoBean Shop shop;

  @Test
  void fencedRollback_returnsServiceUnavailable(@Autowired ShopController controller)
      throws Exception {
    when(shop.buy("lamp", "ann")).thenThrow(FencedRollbackException.class);
    MockMvcBuilders.standaloneSetup(controller)
        .build()
        .perform(post("/items/lamp/purchases?customer=ann"))
        .andExpect(status().isServiceUnavailable());
  }
}
