/**
 * Carries out the settings {@code backup} and {@code restore-from}: it keeps the catalog and the lease, and decides whether an empty cluster
 * restores. A cluster that has files does not wait for a target that is down.
 */
@NullMarked
package io.keplerfs.backup.cluster;

import org.jspecify.annotations.NullMarked;
