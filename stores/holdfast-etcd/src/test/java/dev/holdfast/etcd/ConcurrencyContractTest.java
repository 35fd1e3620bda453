package dev.holdfast.etcd;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.SessionContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;

/** The part of the contracts that is about sessions, in the layout that other programs share. */
@SessionContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.etcd.EtcdUnderTest$SharedLayout")
class ConcurrencyContractTest {}
