/**
 * Lets all kinds of change meet on the same files of a simulated cluster, and judges the one history of each file.
 *
 * <pre>
 * Pool               the files, and the meetings of callers on them. Its Surroundings are the plan
 *     Caller         makes each Kind of change through a Bucket, a Tenant wrapper or a Path, and records a Call
 *     Connection     carries the requests of a caller, which are slow, arrive twice, or end with an interrupt or a death
 *     Watcher        follows the directory of the files with a WatchService
 *     FilePair       two names between which files move, with all their calls
 *     Records        the contents, whose bytes tell which changes they contain
 *     FileModel      says what each call may do, and searches for an order that explains all results
 *     Inspection     reads what is left in the end, and deletes it
 * </pre>
 */
@NullMarked
package io.keplerfs.sim.pool;

import org.jspecify.annotations.NullMarked;
