package dev.holdfast.redis.connection;

import java.util.List;

/**
 * One page of a {@code SCAN}.
 *
 * @param keys the keys; a key may occur more than once
 * @param cursor the cursor of the next page
 * @param last whether the scan is complete
 */
public record ScanPage(List<String> keys, String cursor, boolean last) {}
