/**
 * Holds the bytes of open channels within one budget. Each channel keeps its bytes in {@code LocalBlocks}. The {@code ChannelMemory} of the
 * process counts them, and moves the oldest to a {@code Spool} when the budget is used up. The {@code BlockCache} shares that budget.
 * This package knows neither buckets nor paths.
 *
 * <p>Monitors are taken in the order {@code LocalBlocks}, then {@code Spool} or {@code BlockCache}, then {@code ChannelMemory}. No thread holds those of two {@code
 * LocalBlocks}.
 *
 * <p>This package is no API, and the module does not export it.
 */
@NullMarked
package io.keplerfs.nio.memory;

import org.jspecify.annotations.NullMarked;
