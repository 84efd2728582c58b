package io.keplerfs.gateway.http.routes;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.access.SavedSnapshots;
import io.keplerfs.access.SnapshotSeal;
import io.keplerfs.base.wire.HeldContent;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.web.ConnectionBudget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.SnapshotJson;
import io.keplerfs.text.ContentHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lets a remote client read a version after its file was replaced or deleted. The client keeps a handle, which is the sealed manifest. So
 * the node keeps nothing, and any node can serve the next read. Thread-safe.
 *
 * <p>A get with {@code ?show=snapshot} returns {@code {"file":FileInfo,"headers","encrypted","content","handle"}}. A file within its
 * manifest has its bytes in {@code content}, in Base64, and any other file has a {@code handle}. If the node cannot read those
 * bytes, both are absent. A download of a file in chunks above 64 KiB returns the handle in {@code X-Kepler-Handle} if the request has that
 * header with the value {@code wanted}. The value is {@code omitted} if the handle exceeds 1 KiB, or if the headers would exceed 3
 * KiB. A signed link gets no handle.
 *
 * <p>{@code POST /v1/snapshots/{bucket}/{key}?show&verify} with {@code {"handle","range":"bytes=0-99"}} responds as a get does,
 * without the metadata headers. Without {@code range}, a {@code Range} header counts, but a proxy may drop that from a POST.
 *
 * <p>A handle survives restarts, and needs the right to read. The response is 404 for another file or access key, and once the
 * cluster secret that sealed it is removed. A handle keeps no chunks, so the response is 503 after they are collected.
 */
record SnapshotHandles(GatewayContext gateway) {
    /** This is enough for a file of 16 chunks. */
    private static final int MAX_HEADER = 1 << 10;

    /** Proxies allow as little as 4 KiB for all headers of a response, and the gateway adds some later. */
    private static final int MAX_WITH_OTHER_HEADERS = 3 << 10;

    /** A smaller download is sent in one piece, and is never resumed. */
    private static final int LEAST_RESUMED_BYTES = (64 << 10) + 1;

    /** The bytes, their Base64, and the JSON as text and as bytes. */
    private static final int MEMORY_PER_CONTENT_BYTE = 5;

    /**
     * Answers {@code ?show=snapshot}.
     *
     * @param stored reads the stored bytes, so that a node without the encryption key can answer too
     * @param options as the caller wants the content
     */
    void show(Exchange exchange, FileSnapshot stored, GetOptions options) throws RefusedRequestException {
        FileInfo file = stored.info();
        if (!HeldContent.isHeld(stored)) {
            answer(exchange, file, Optional.empty(), handleOf(exchange, stored));
            return;
        }
        exchange.reserve(
                MEMORY_PER_CONTENT_BYTE * file.sizeBytes(),
                file.sizeBytes() >= LEAST_RESUMED_BYTES
                        ? ConnectionBudget.Need.TRANSFER
                        : ConnectionBudget.Need.REQUEST);
        CompletableFuture<FileSnapshot> readable =
                file.isEncrypted() && !options.storedBytes() && gateway.cluster instanceof SavedSnapshots node
                        ? completedFuture(stored)
                                .thenCompose(held -> node.restore(file.bucket(), file.key(), node.save(held), options))
                        : completedFuture(stored);
        // If the content is damaged or its key is missing, the first read of the client reports that.
        exchange.then(
                readable.thenCompose(open -> open.readAsync(0, (int) file.sizeBytes()))
                        .handle((bytes, unreadable) -> Optional.ofNullable(bytes)),
                content -> answer(exchange, file, content, Optional.empty()));
    }

    private static void answer(Exchange exchange, FileInfo file, Optional<byte[]> content, Optional<String> handle) {
        SnapshotJson snapshot = new SnapshotJson(
                file, ContentHeaders.inNotes(file.notes().pairs()), file.isEncrypted(), content, handle);
        exchange.answer(completedFuture(snapshot), SnapshotJson.codec(exchange.filesOf(file.bucket())));
    }

    /** The value of {@link SnapshotJson#HEADER} for a download. Empty unless the request asks for it. A link never gets one. */
    Optional<String> headerOf(Exchange exchange, FileSnapshot file, HttpHeaders others) {
        return exchange.link == null
                        && file.info().sizeBytes() >= LEAST_RESUMED_BYTES
                        && exchange.headers().contains(SnapshotJson.HEADER, SnapshotJson.WANTED, true)
                        && !HeldContent.isHeld(file)
                ? handleOf(exchange, file).map(handle -> fits(handle, others) ? handle : SnapshotJson.OMITTED)
                : Optional.empty();
    }

    private static boolean fits(String handle, HttpHeaders others) {
        int taken = others.entries().stream()
                .mapToInt(header -> header.getKey().length() + header.getValue().length() + ": \r\n".length())
                .sum();
        return handle.length() <= Math.min(MAX_HEADER, MAX_WITH_OTHER_HEADERS - taken);
    }

    private Optional<String> handleOf(Exchange exchange, FileSnapshot file) {
        return gateway.cluster instanceof SavedSnapshots node
                ? sealOf(exchange).seal(node.save(file))
                : Optional.empty();
    }

    /** Opens the snapshot of a handle. The route has checked that the caller may still read the bucket. */
    CompletableFuture<FileSnapshot> open(Exchange exchange, String handle, GetOptions options) {
        Optional<byte[]> saved = sealOf(exchange).open(handle);
        return saved.isPresent() && gateway.cluster instanceof SavedSnapshots node
                ? node.restore(exchange.target.bucket(), exchange.target.key(), saved.get(), options)
                : failedFuture(new NotFoundException("this handle is for another file or another access key, or its"
                        + " cluster secret was removed. Open the file again"));
    }

    private SnapshotSeal sealOf(Exchange exchange) {
        return gateway.options
                .access()
                .authenticator()
                .sealOf(exchange.caller, exchange.target.bucket(), exchange.target.key());
    }
}
