/**
 * The benchmark, which measures stores and compares them. docs/performance.md shows how to use it.
 *
 * <ul>
 *   <li>{@code BenchCommand} reads each {@code Workload} and {@code BenchTarget} from a {@code Description}. {@code Bench} lets the
 *       targets take turns. {@code StopSignal} handles Ctrl-C.
 *   <li>The {@code Servers} of a target are {@code LocalServers}, {@code EmbeddedServers} or {@code RunningServers}.
 *   <li>In a step, {@code Load} sends the requests of a {@code FileSet} at a {@code Pace}. {@code Content} makes and checks the bytes.
 *   <li>A {@code Client} is an {@code EmbeddedClient} or a {@code RemoteClient}. The latter speaks {@code NativeApi} or
 *       {@code S3Api} over an {@code HttpConnection}.
 *   <li>{@code Meter} makes a {@code Sample} of each step, from {@code Timings}, {@code Processes}, {@code WrittenBytes},
 *       {@code DiskCounters} and {@code FsyncCounter}. {@code Figure} has the formulas.
 *   <li>The samples of one target form a {@code Series}, and those of all targets a {@code Comparison}. A {@code Report} becomes
 *       text, a {@code JsonReport}, or an {@code HtmlReport} with {@code Charts}.
 * </ul>
 *
 * <p>The benchmark has a small HTTP client of its own, because SDKs would compare clients as much as stores, and hide
 * failures by retrying. So it does not show what the remote Java client costs.
 *
 * <h2>Method</h2>
 *
 * <p>Each run puts new files, gets them in random order, lists them, and deletes them. Each of these is a step. Clients are spread
 * evenly over the nodes. Names are random, and content can be neither compressed nor deduplicated. Each get compares every byte of a
 * file that was just written, which a store may find in the page cache. A failed request is not retried, and makes the exit code 1.
 * If a store cannot keep up with a {@code rate}, the run takes longer than planned.
 *
 * <p>The target {@code s3} uses path-style requests, unsigned payloads and one request for each file. With {@code api}, the target
 * {@code local} gets a cluster secret for its access keys, which also turns on TLS between its nodes.
 *
 * <h2>Figures</h2>
 *
 * <p>Each figure is the median of the runs, and a ratio is the median of the ratios of the runs. Percentiles are exact, and include
 * failed requests. kB, MB and GB are powers of 1,000. Writes, fsyncs and memory need Linux, and the costs of a running server need
 * its {@code pids}.
 *
 * <ul>
 *   <li>A speed is the amount that succeeded, divided by the time until the last response.
 *   <li>"server CPU" is the user and system time of all servers until they are idle again, so it includes late replication. For the
 *       target {@code embedded}, it includes the clients.
 *   <li>"written" is the mean of the bytes that the servers sent to a disk or made dirty in the page cache, until the next writing
 *       step begins.
 *   <li>"fsyncs" counts the calls of fsync and fdatasync, but no writes with {@code O_DSYNC}.
 *   <li>"all disks" has the bytes and cache flushes that the disks of the machine have received from any process.
 *   <li>"client CPU" is the time of the benchmark itself. On shared cores, it lowers every speed, and brings every ratio closer to 1.
 *   <li>"first 20 s" is the speed at the start of a step's warm-up, as a share of the median. The servers are completely cold only in
 *       the first step of the first workload.
 *   <li>"memory" is the resident size of the largest server before the first file is written, and at its peak.
 * </ul>
 */
@NullMarked
package io.keplerfs.cli.bench;

import org.jspecify.annotations.NullMarked;
