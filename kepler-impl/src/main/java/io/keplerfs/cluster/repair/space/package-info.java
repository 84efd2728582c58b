/**
 * Frees space on the disks.
 *
 * <pre>
 * GarbageCollector   deletes chunks without a reference
 * Handover           frees copies on nodes that are no owners
 * TombstoneSweep     removes old tombstones from the registers
 * CompressionJob     compresses chunks
 * </pre>
 */
@NullMarked
package io.keplerfs.cluster.repair.space;

import org.jspecify.annotations.NullMarked;
