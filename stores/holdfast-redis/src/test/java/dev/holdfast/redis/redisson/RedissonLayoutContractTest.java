package dev.holdfast.redis.redisson;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.SampledBelow;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludeClassNamePatterns;

@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.redis.redisson.RedissonLayoutUnderTest")
// The excluded contract tests expect an uncontended grant to report no waiters. This layout always
// reports contention, because it cannot observe Redisson's waiters.
@ExcludeClassNamePatterns(".*\\.(Queue|Request)Contract")
@SampledBelow(Depth.FULL)
class RedissonLayoutContractTest {}
