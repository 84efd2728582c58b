/**
 * Carries calls between nodes over TCP: the {@link io.keplerfs.spi.Transport} of real clusters.
 *
 * <p>It uses blocking sockets with threads of their own, and one connection per peer, lane and direction. The caller opens it,
 * sends requests on it and receives the answers. Blocking reads of a whole chunk into a reused heap array cost less CPU time than
 * an event loop that gets it in pieces. Small messages have a connection of their own, so they never wait behind chunks.
 *
 * <pre>
 * caller:    TcpTransport → Link (per peer and lane: state, PendingCalls) → Dialer → Handshake → Connection
 * called:    Lobby → ConnectionAcceptor → Handshake → Connection → IncomingConnection (reads requests, sends answers)
 *            → IncomingRequest (the responder)
 * both:      FrameHeader, FrameReader, FrameWriter (bytes), Ticker (every time limit), Threads (every thread)
 * secret:    Tickets (who is worth a handshake), TlsChannel (below greeting and frames)
 * </pre>
 *
 * <p>Each connection has a thread that writes, because a socket can block and the node's loop must not. The thread
 * sends all waiting frames with one system call. The price is a thread switch. Only a small control answer that is ready at
 * once avoids it, because the thread that has read the request sends it.
 *
 * <p>Two nodes prove to each other that they know the cluster secret. These proofs cover both TLS certificates, so no
 * CA is needed. A node never falls back to an older handshake, because a man in the middle could force that.
 * Connections are not limited per address, because behind NAT unauthenticated clients would push out members. The price
 * is that a flood of 512 connections can make a member try again.
 */
@NullMarked
package io.keplerfs.backend.tcp;

import org.jspecify.annotations.NullMarked;
