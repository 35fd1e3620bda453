package dev.holdfast.spring.boot.properties;

import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.core.env.Environment;

/**
 * Binds the properties under one prefix. An empty value counts as unset, because a placeholder such
 * as <code>${NAME:}</code> and a YAML block without entries leave one. It parses durations such as
 * {@code 1m30s}. If a store address was given for the wrong property, it redacts the password,
 * because Boot's failure report prints the value. This is a bind handler rather than a converter,
 * because a converter would also affect the application's own properties.
 */
public final class PropertyBinding extends AbstractBindHandler {

  private final ConfigurationPropertyName prefix;

  public PropertyBinding(String prefix, BindHandler parent) {
    super(parent);
    this.prefix = ConfigurationPropertyName.of(prefix);
  }

  /** Returns the value of a single property; null if it is unset. */
  public static <T> @Nullable T read(Environment environment, String name, Class<T> type) {
    BindHandler handler =
        new PropertyBinding(name.substring(0, name.indexOf('.')), BindHandler.DEFAULT);
    return Binder.get(environment).bind(name, Bindable.of(type), handler).orElse(null);
  }

  @Override
  public @Nullable Object onSuccess(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
    return prefix.isAncestorOf(name) && result instanceof String text && isUnset(name, text)
        ? null
        : super.onSuccess(name, target, context, result);
  }

  /** In a password or a key prefix, spaces are a value. */
  private static boolean isUnset(ConfigurationPropertyName name, String value) {
    return name.getLastElement(Form.UNIFORM).matches("password|keyprefix")
        ? value.isEmpty()
        : value.isBlank();
  }

  @Override
  public @Nullable Object onFailure(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
      throws Exception {
    // A BindException comes from a nested property, which this handler has already processed.
    if (prefix.isAncestorOf(name) && !(error instanceof BindException)) {
      String value = context.getBinder().bind(name, Bindable.of(String.class)).orElse(null);
      if (value == null) {
        return super.onFailure(name, target, context, error);
      }
      if (isUnset(name, value)) {
        return null;
      }
      String redacted = StoreAddress.redact(value);
      if (!redacted.equals(value)) {
        throw new HoldfastConfigurationException(
            name + "=" + redacted + " is not a valid value.",
            "The address of the lock store belongs in holdfast.url.");
      }
      if (target.getType().toClass().isRecord()) {
        throw new HoldfastConfigurationException(
            name + " is a group of properties, and takes no value.",
            "Remove it, or set one of the properties "
                + name
                + ".*. An address belongs in holdfast.url.");
      }
      if (target.getType().toClass() == Duration.class) {
        return DurationText.parse(
            value,
            cause ->
                new HoldfastConfigurationException(
                    name + "=" + value + " " + cause, "Correct " + name + "."));
      }
    }
    return super.onFailure(name, target, context, error);
  }
}
