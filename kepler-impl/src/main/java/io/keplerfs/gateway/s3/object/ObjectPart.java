package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileSnapshot;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.encryption.PartTag;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.web.message.ByteRange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One part of a completed multipart object.
 *
 * @param number that it had in its upload
 * @param range where it lies in the object
 */
public record ObjectPart(int number, ByteRange range, PartTag tag) {
    /** The least size of each part but the last. */
    public static final long MIN_BYTES = 5 << 20;

    /** What a part takes in memory, about. */
    private static final int BYTES = 512;

    /** Lists the parts that have bytes. Empty for an object that was not uploaded in parts over S3. */
    static CompletableFuture<List<ObjectPart>> allOf(Call call, FileSnapshot object) {
        if (ObjectNote.MULTIPART.in(object.info().notes()).isEmpty()) {
            return completedFuture(List.of());
        }
        call.exchange()
                .hold(BYTES * Math.min(PartUpload.MAX_PARTS, 1 + object.info().sizeBytes() / MIN_BYTES));
        return call.onEventLoop(object.partsAsync()).thenApply(ObjectPart::lineUp);
    }

    private static List<ObjectPart> lineUp(List<PartInfo> stored) {
        List<ObjectPart> parts = new ArrayList<>();
        long offset = 0;
        for (PartInfo part : stored) {
            parts.add(new ObjectPart(part.number(), new ByteRange(offset, part.sizeBytes()), PartTag.of(part)));
            offset += part.sizeBytes();
        }
        return parts;
    }
}
