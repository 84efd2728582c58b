package io.keplerfs.cluster.rpc;

import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Sends requests to other nodes by message kind and registers the servers that answer them. A call to this node takes the same
 * path without the network.
 */
public interface Rpc {

    NodeId self();

    /** Registers the server of a kind. Once per kind, before any message can arrive. */
    void serve(MessageKind kind, Server server);

    /** As {@link #serve}, for a server that returns its answer. If that fails, the caller gets the message of the failure. */
    default void answer(MessageKind kind, AsyncServer server) {
        serve(
                kind,
                (from, head, body, responder) -> server.answer(from, head, body).whenComplete((answer, failure) -> {
                    Throwable cause = CompletionFailures.unwrap(failure);
                    if (cause == null) {
                        responder.respond(answer);
                    } else {
                        responder.fail(Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
                    }
                }));
    }

    /**
     * Calls a node. The first byte of the head is the code of the kind. Fails like {@link Transport#call}, and at once as not
     * delivered if the address of the node is unknown.
     */
    CompletableFuture<Message> call(NodeId to, Lane lane, Message request, Duration timeout);

    /** Calls a node on the control lane, and reads the head of its answer. */
    default <T> CompletableFuture<T> ask(
            NodeId to, WireWriter request, Duration timeout, Function<WireReader, T> answer) {
        return call(to, Lane.CONTROL, request.toMessage(), timeout)
                .thenApply(message -> answer.apply(new WireReader(message.head())));
    }

    /**
     * Returns whether a call to the node can succeed now: its address is known, it is not considered dead, and {@link
     * Transport#reachable} is true.
     */
    boolean reachable(NodeId node);

    /** See {@link Transport#silence}. */
    default Optional<Duration> silence(NodeId node, Lane lane) {
        return Optional.empty();
    }

    /** What the failure detector says of a node. One that it has not reported since the start is suspect. */
    default MemberState stateOf(NodeId node) {
        return MemberState.ALIVE;
    }

    /** False for a node that is known to own no data, and so is in no view. */
    default boolean ownsData(NodeId node) {
        return true;
    }

    /** Returns whether a node was put back to an earlier state and has not healed yet. It is not reachable then. */
    default boolean hasForgotten(NodeId node) {
        return false;
    }

    /**
     * Completes when another member has heard how far the run of this node has come, so that it would notice a restore of this node.
     * Also completes if none answers in time, and never fails.
     */
    default CompletableFuture<Void> shareRun() {
        return CompletableFuture.completedFuture(null);
    }

    /** Completes when this node has heard what each member that answers in time knows of its earlier runs. Never fails. */
    default CompletableFuture<Void> compareRuns() {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns the label of the node for messages to people, or its id while the label is unknown. */
    default String nameOf(NodeId node) {
        return node.toString();
    }

    /** Answers the requests of one kind. Called on a thread of the transport, or of the caller if the node calls itself. */
    @FunctionalInterface
    interface Server {
        /**
         * @param head the head after the kind byte
         * @param body the bulk bytes, which belong to the server until it answers
         */
        void handle(NodeId from, WireReader head, ByteBuffer body, Transport.Responder responder);
    }

    /** A {@link Server} that returns its answer. */
    @FunctionalInterface
    interface AsyncServer {
        CompletableFuture<Message> answer(NodeId from, WireReader head, ByteBuffer body);
    }
}
