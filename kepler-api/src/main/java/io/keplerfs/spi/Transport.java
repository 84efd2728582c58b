package io.keplerfs.spi;

import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;

/**
 * Carries calls between nodes. Each has one request and one answer.
 *
 * <p><b>Threads.</b> {@link #call} is thread-safe and never blocks. It may run on a thread of the application, which may be
 * interrupted. Futures complete and handlers run on threads of the
 * transport, which must not be blocked for long. Only the handler of a bulk request may take its time, because nothing but
 * further bulk requests of that peer wait for it.
 *
 * <p><b>Order.</b> Calls have no order. The handler gets a request at most once.
 *
 * <p><b>Limits.</b> The number of requests that wait to be sent to one peer is limited. Beyond the limit a call fails as not
 * delivered. The bytes of request bodies that are being received are limited over all peers. Beyond the limit the transport
 * stops reading from its sockets.
 *
 * <p><b>Buffers.</b> The caller must not change a request's buffers until its future is done. After that the transport never
 * reads them again, even if the call timed out. A request body belongs to the handler until it answers, and is then reused. A
 * response belongs to the caller, who should {@linkplain Message#release release} it if it has a large body.
 *
 * <p>A transport must accept direct buffers. Encryption is optional, and the contract suite checks it on the wire if {@link
 * #encrypts} is true. The option {@code nodeTls} applies only to the built-in transport.
 *
 * <p><b>A shared port.</b> {@link #start} registers the endpoint and returns the port of the web server, even if that does not
 * listen yet. Peers keep trying, so start the server before you wait for the node. Stop the node first, because peers must reach it
 * while it drains. Spring stops them in the opposite order, so drain in a listener for the closing context instead of setting {@code
 * on-shutdown: drain}.
 */
public interface Transport extends AutoCloseable {
    /** Largest head: one page of a listing or of a transfer of manifests. */
    int MAX_HEAD_BYTES = 4 << 20;
    /** Largest body: the largest chunk size that can be configured. */
    int MAX_BODY_BYTES = 64 << 20;
    /** Largest message on the control lane, head and body together. */
    int MAX_CONTROL_BYTES = MAX_HEAD_BYTES;

    /**
     * Binds the port and starts to deliver requests. Called once.
     *
     * @return the port, 0 if this transport has none
     * @throws IOException if the port cannot be bound. The message names it
     */
    int start(Local local, Handler handler) throws IOException;

    /**
     * Sends a request.
     *
     * @param timeout time limit for the whole answer. On the bulk lane it starts again whenever bytes move
     * @return the answer, or a {@link TransportException} that says whether the request may have been delivered. After {@link
     *     Responder#fail} it was delivered
     */
    CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout);

    /**
     * Whether a call can succeed now. False if the last connect to the peer failed, or its connection broke and is not open
     * again. True for a peer that was never called. Never blocks. While false, the transport tries to connect once a second,
     * and at once for a {@link #call}.
     */
    boolean reachable(Peer peer);

    /**
     * For how long the calls to a peer on this lane have made no progress: no byte of an answer has arrived, and no queued request
     * has moved up. A reader asks a second node only after silence, so that a full link does not carry a chunk twice. Never blocks.
     *
     * @return empty if the transport cannot tell. Only whole answers count as progress then
     */
    default Optional<Duration> silence(Peer peer, Lane lane) {
        return Optional.empty();
    }

    /**
     * Proves this node's membership with the first of these secrets and accepts all of them from now on. Only after {@link
     * #start}. Does not block. Connections that were opened with a secret that is missing here end. All other calls continue.
     */
    void use(Keyring keys);

    /**
     * Whether calls are encrypted and cannot be replayed, given a cluster secret. If not, a node with a secret warns at its start
     * that the network can read its files.
     */
    default boolean encrypts() {
        return false;
    }

    /** Fails every open call, refuses new ones, frees port and threads. Idempotent. */
    @Override
    void close();

    /**
     * The node's settings for its transport.
     *
     * @param id id of this node, which peers compare with the one that they want to call
     * @param bindHost host to listen on
     * @param port port to listen on, 0 for any free port
     * @param keys secrets of the cluster. Peers that prove none of them are refused
     * @param threads creates every thread of the transport: daemons, named after the node and the role of the given runnable
     */
    record Local(NodeId id, String bindHost, int port, Keyring keys, ThreadFactory threads) {}

    /** Answers requests of peers. */
    @FunctionalInterface
    interface Handler {
        /** Runs on a thread of the transport. An exception becomes a failure for the caller. */
        void handle(NodeId from, Message request, Responder responder);

        /**
         * Whether this node must look dead. The transport then refuses its peers, as if the process had ended, and still makes
         * the calls of this node. Cheap and thread-safe.
         */
        default boolean silent() {
            return false;
        }

        /**
         * Whether this peer runs a release that cannot work with this node. The transport should then refuse it, and tell it that
         * the versions differ. It still makes the calls of this node to that peer. Cheap and thread-safe.
         */
        default boolean refuses(NodeId peer) {
            return false;
        }
    }

    /** Answers one request. The first call counts, later ones do nothing. Thread-safe. */
    interface Responder {
        /** Sends the answer. The buffers belong to the transport from now on. It should {@linkplain Message#release release} them once they are sent. */
        void respond(Message response);

        /** Tells the caller that this node could not answer. */
        void fail(String reason);
    }
}
