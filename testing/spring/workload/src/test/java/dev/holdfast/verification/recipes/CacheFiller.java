package dev.holdfast.verification.recipes;

import dev.holdfast.spring.HoldfastTemplate;
import java.util.function.Supplier;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.cache.Cache;
import org.springframework.stereotype.Service;

@Service
class CacheFiller {
  @Autowired HoldfastTemplate holdfast;

  public String get(Cache cache, String key, Supplier<String> load) {
    Cache.ValueWrapper cached = cache.get(key);
    if (cached != null) {
      return (String) cached.get();
    }
    String name = "fill:" + cache.getName() + ":" + key;
    return holdfast.lock(name).call(() -> fill(cache, key, load));
  }

  private String fill(Cache cache, String key, Supplier<String> load) {
    Cache.ValueWrapper cached = cache.get(key); // the previous holder may have filled it
    if (cached != null) {
      return (String) cached.get();
    }
    String value = load.get();
    cache.putIfAbsent(key, value); // unlike put, this writes before it returns
    return value;
  }
}
