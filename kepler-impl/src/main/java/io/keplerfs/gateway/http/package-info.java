/**
 * Serves the HTTP API of docs/reference/http.md on a port of the {@link io.keplerfs.gateway.web.WebServer}, for any {@link io.keplerfs.KeplerCluster}.
 *
 * <pre>
 * request:   HttpGateway → Exchange → Dispatcher → RequestTarget, Admission (BrowserGuard, key or link, Permission)
 * operation: Routes (the table of all routes) → FileUpload, FileDownload, VersionRoutes, RepairRoutes, ... → KeplerCluster
 * notes:     NoteRights says who sees and writes them. NotesAfterContent takes them from the body of a put
 * page:      Routes → PageRoutes → PageAssets (the resources in kepler-page, see docs/operating/operations.md#web-console)
 * events:    EventFeed → ClusterMonitor → ClusterEvents (what has changed, as MonitorJson) → EventStream of each listener
 * end:       Exchange.ended → AuditLog
 * error:     Exchange.fail → ExceptionMapper → Problem → Reply
 * </pre>
 *
 * <p>The writer of a file does not decide who may read it, so outside S3 a download drops a stored
 * {@code Cache-Control: public}. The price is that no CDN keeps these responses. A file with a {@code Content-Encoding}
 * goes out as it is stored, so that ranges and sizes stay true, even to a client that cannot decode it.
 *
 * <p>The web console is an ordinary client. It calls only the HTTP API, and needs no build step. Its
 * Content-Security-Policy names other members only if {@code Host} is a member's address, which keeps a network behind
 * a proxy hidden. Downloads run in hidden frames, so that an error page does not replace the console and end its
 * uploads.
 */
@NullMarked
package io.keplerfs.gateway.http;

import org.jspecify.annotations.NullMarked;
