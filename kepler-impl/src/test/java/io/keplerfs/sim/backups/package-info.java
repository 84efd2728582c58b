/** Runs mirrors, webhooks and restores on simulated nodes. {@code MirrorWorkload} and {@code BackupLaws} also run in drawn plans. */
@NullMarked
package io.keplerfs.sim.backups;

import org.jspecify.annotations.NullMarked;
