package io.keplerfs.node.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.follow.feed.AwaitedWrites;
import io.keplerfs.follow.feed.AwaitedWrites.Answer;
import io.keplerfs.follow.feed.AwaitedWrites.Round;
import io.keplerfs.follow.feed.AwaitedWrites.Status;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Carries the request of a writer to the node that sends to a target. That node answers when the delivery has ended, or after the time
 * that the writer names. So a writer notices a dead sender soon, however large its file is. Thread-safe.
 *
 * <pre>
 * request  u8 kind | optional uuid cluster | text target | text bucket | text key | long round | uint milliseconds to wait
 * answer   u8 {@link Status} | text reason | long round
 * </pre>
 */
final class SenderRpc {
    /** The time for an answer, besides the wait that the request allows. */
    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);

    /**
     * See {@link AwaitedWrites#ask}.
     *
     * @param cluster of the write. A node can outlive its cluster, and the sender of the next one knows nothing of that write
     */
    record Request(Optional<UUID> cluster, String target, String bucket, String key, long round, Duration patience) {
        Request inRound(long number) {
            return new Request(cluster, target, bucket, key, number, patience);
        }

        Request waiting(Duration time) {
            return new Request(cluster, target, bucket, key, round, time);
        }
    }

    /** @param round for the next request of this writer */
    record Reply(Status status, String reason, long round) {
        Reply(Status status, String reason) {
            this(status, reason, 0);
        }
    }

    private final Loop loop;
    private final Rpc rpc;
    private final Supplier<Optional<UUID>> cluster;
    private final Map<String, AwaitedWrites> byTarget;

    /** Must be called before any message can arrive. */
    SenderRpc(Loop loop, Rpc rpc, Supplier<Optional<UUID>> cluster, Map<String, AwaitedWrites> byTarget) {
        this.loop = loop;
        this.rpc = rpc;
        this.cluster = cluster;
        this.byTarget = byTarget;
        rpc.answer(
                MessageKind.DELIVER_NOW,
                (from, head, body) -> serve(read(head))
                        .thenApply(reply -> new WireWriter()
                                .constant(reply.status)
                                .text(reply.reason)
                                .int64(reply.round)
                                .toMessage()));
    }

    private static Request read(WireReader in) {
        return new Request(
                in.optional(WireReader::uuid),
                in.text(),
                in.text(),
                in.text(),
                in.int64(),
                Duration.ofMillis(in.uint()));
    }

    /** The cluster of this node. */
    Optional<UUID> cluster() {
        return cluster.get();
    }

    /** Never fails. A node that does not answer counts as one without the lease. */
    CompletableFuture<Reply> ask(NodeId node, Request request) {
        if (node.equals(rpc.self())) {
            return serve(request);
        }

        WireWriter out = MessageKind.DELIVER_NOW
                .request()
                .optional(request.cluster, WireWriter::uuid)
                .text(request.target)
                .text(request.bucket)
                .text(request.key)
                .int64(request.round)
                .uint(Math.toIntExact(request.patience.toMillis()));
        return rpc.ask(
                        node,
                        out,
                        request.patience.plus(ANSWER_WITHIN),
                        in -> new Reply(in.constant(Status.class), in.text(), in.int64()))
                .exceptionally(silent -> new Reply(
                        Status.ELSEWHERE, "node " + rpc.nameOf(node) + ", which runs the mirror, does not answer"));
    }

    private CompletableFuture<Reply> serve(Request request) {
        AwaitedWrites awaited = byTarget.get(request.target);
        if (awaited == null) {
            return completedFuture(new Reply(Status.ELSEWHERE, "this node lacks the target"));
        } else if (!request.cluster.equals(cluster())) {
            return completedFuture(new Reply(Status.ELSEWHERE, "the cluster of the write has ended"));
        }

        long moves = awaited.moves();
        Round round = awaited.ask(request.bucket, request.key, request.round);
        CompletableFuture<Reply> reply = round.answer().thenApply(SenderRpc::replyOf);
        if (!reply.isDone()) {
            Loop.Timer timer = loop.schedule(
                    request.patience,
                    () -> reply.complete(new Reply(
                            awaited.moves() > moves ? Status.MOVING : Status.SENDING,
                            "the target has not answered",
                            round.number())));
            reply.whenComplete((given, never) -> timer.cancel());
        }
        return reply;
    }

    private static Reply replyOf(Answer answer) {
        return new Reply(answer.status(), answer.reason());
    }
}
