/**
 * Serves HTTP/1.1 with Netty for the entry points {@code http} and {@code s3}. Their ports share all threads and one memory budget.
 *
 * <p>Event loops read requests and write responses, and never block. Large uploads and downloads wait for other nodes, so they
 * run on the {@link WorkerPool}. No thread waits for a client. The {@link ConnectionBudget} limits the memory of all connections.
 *
 * <pre>
 * start:     WebServer.listen (a WebService) → ConnectionInitializer (Netty pipeline of each connection)
 * request:   ByteMeter → RequestDecoder → HttpConnection → WebService.open → WebExchange.serve
 * body:      WebExchange.receive → BodyReceiver (CollectedBody, DiscardedBody, or BodyPipe to a worker)
 * write:     ClientPatience (whether the client still waits) → HalfCloseProbe
 * response:  WebExchange.answer → Reply → HttpConnection → HTTP encoder (large files: BodyWriter on a worker)
 * end:       HttpConnection → WebExchange.ended → AuditWriter, RequestCounts
 * </pre>
 *
 * <p>Connections share one {@code ConnectionBudget} of estimated memory, in which newcomers evict others. A limit that
 * refused newcomers would let whoever fills it keep everybody out, and behind an unknown proxy all clients have one
 * address. Request rates are not limited.
 *
 * <p>Before a commit, a write asks whether its caller still waits. An HTTP server confirms only if it has read the
 * caller's socket within the last 100 ms. A read cannot tell a closed connection from a half-closed one, whose client
 * still waits. So the server sends {@code HTTP/1}, with which every response begins, byte by byte. A closed socket
 * answers with a reset.
 */
@NullMarked
package io.keplerfs.gateway.web;

import org.jspecify.annotations.NullMarked;
