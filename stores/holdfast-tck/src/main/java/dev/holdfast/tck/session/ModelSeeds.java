package dev.holdfast.tck.session;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.support.ParameterDeclarations;

/**
 * The seeds of the model comparisons: 16, or a suite's configuration parameter {@code
 * tck.modelSeeds}. {@code -Dseeds} scales their number like the simulations' 300.
 */
final class ModelSeeds implements ArgumentsProvider {

  @Override
  public Stream<Arguments> provideArguments(
      ParameterDeclarations parameters, ExtensionContext context) {
    int seeds = context.getConfigurationParameter("tck.modelSeeds", Integer::valueOf).orElse(16);
    return IntStream.rangeClosed(1, Math.max(1, seeds * Integer.getInteger("seeds", 300) / 300))
        .mapToObj(Arguments::of);
  }
}
