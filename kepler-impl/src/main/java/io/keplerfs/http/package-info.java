/**
 * Serves the HTTP API of docs/http.md with Netty, for any {@link io.keplerfs.KeplerCluster}.
 *
 * <p>Event loops read requests and write responses, and never block. Large uploads and downloads wait for other nodes, so they
 * run on the {@link WorkerPool}. No thread waits for a client. The {@link ConnectionBudget} limits the memory of all connections.
 *
 * <pre>
 * start:     HttpGateway → ConnectionInitializer (Netty pipeline of each connection)
 * request:   ByteMeter → RequestDecoder → HttpConnection → Admission (RequestTarget, BrowserGuard, key or link, Permission)
 *            → Dispatcher → BodyReceiver (CollectedBody, DiscardedBody, or BodyPipe to a worker)
 * operation: Dispatcher → FileUpload, FileDownload, KeysRoute, RepairRoutes, ... → KeplerCluster
 * response:  Exchange.answer → Reply → HttpConnection → HTTP encoder (large files: BodyWriter on a worker)
 * page:      Dispatcher → PageRoutes → PageAssets (the resources in kepler-page, see docs/page.md)
 * events:    EventFeed → ClusterMonitor → ClusterEvents (what has changed, as MonitorJson) → EventStream of each listener
 * end:       HttpConnection → AuditLog, GatewayMetrics
 * error:     Exchange.fail → ExceptionMapper → Problem → Reply
 * </pre>
 */
@NullMarked
package io.keplerfs.http;

import org.jspecify.annotations.NullMarked;
