package dev.holdfast.redis;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.SessionContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludeClassNamePatterns;

/**
 * Excludes the model comparison, which expects an immediate notification of every grant. Here a
 * grant that is released before replicas confirm it is never delivered.
 */
@SessionContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.redis.RedisUnderTest$Replicated")
@ExcludeClassNamePatterns(".*\\.ModelContract")
class ReplicatedContractTest {}
