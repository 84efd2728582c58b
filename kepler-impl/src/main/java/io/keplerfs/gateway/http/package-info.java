/**
 * Serves the HTTP API of docs/reference/http.md on a port of the {@link io.keplerfs.gateway.web.WebServer}, for any {@link io.keplerfs.KeplerCluster}.
 *
 * <pre>
 * request:   HttpGateway → Exchange → Dispatcher → RequestTarget, Admission (BrowserGuard, key or link, Permission)
 * operation: Routes (the table of all routes) → FileUpload, FileDownload, VersionRoutes, RepairRoutes, ... → KeplerCluster
 * notes:     NoteRights says who sees and writes them. NotesAfterContent takes them from the body of a put
 * page:      Routes → PageRoutes → PageAssets (the resources in kepler-page, see docs/operating/page.md)
 * events:    EventFeed → ClusterMonitor → ClusterEvents (what has changed, as MonitorJson) → EventStream of each listener
 * end:       Exchange.ended → AuditLog
 * error:     Exchange.fail → ExceptionMapper → Problem → Reply
 * </pre>
 */
@NullMarked
package io.keplerfs.gateway.http;

import org.jspecify.annotations.NullMarked;
