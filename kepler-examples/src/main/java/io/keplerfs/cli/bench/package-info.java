/**
 * The benchmark, which measures stores and compares them. docs/operating/benchmark.md explains its figures.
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
 */
@NullMarked
package io.keplerfs.cli.bench;

import org.jspecify.annotations.NullMarked;
