package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.keplerfs.FileSnapshot;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.base.encryption.DecryptedSnapshot;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.PartTag;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.text.ByteRange;
import java.util.AbstractList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One part of a completed multipart object.
 *
 * @param stored has the number that it had in its upload
 * @param range where it lies in the object
 */
public record ObjectPart(PartInfo stored, ByteRange range) {
    /** The least size of each part but the last. */
    public static final long MIN_BYTES = 5 << 20;

    /** What a salt takes in memory, about. */
    private static final int SALT_BYTES = 160;

    public int number() {
        return stored.number();
    }

    public PartTag tag() {
        return PartTag.of(stored);
    }

    /** Lists the parts that have bytes. Empty for an object that was not uploaded in parts over S3. The node caches the parts, and the list only
     * adds their offsets. */
    static CompletableFuture<List<ObjectPart>> allOf(Call call, FileSnapshot object) {
        if (ObjectNote.MULTIPART.in(object.info().notes()).isEmpty()) {
            return completedFuture(List.of());
        }
        call.exchange()
                .hold(Long.BYTES
                        * Math.min(PartUpload.MAX_PARTS, 1 + object.info().sizeBytes() / MIN_BYTES));
        return call.onEventLoop(object.partsAsync()).thenApply(ObjectPart::lineUp);
    }

    /** Opens the content for the read of one range. That is the stored object itself if it is not encrypted. */
    static CompletableFuture<FileSnapshot> decrypt(
            Call call, FileSnapshot stored, ByteRange range, Encryption encryption) {
        if (!(encryption instanceof Encryption.Aes aes)) {
            return completedFuture(stored);
        }
        call.exchange().hold(SALT_BYTES * Math.min(PartUpload.MAX_PARTS, 2 + range.length() / MIN_BYTES));
        return allOf(call, stored)
                .thenApply(
                        parts -> new DecryptedSnapshot(stored, aes.key(), Lists.transform(parts, ObjectPart::stored)));
    }

    private static List<ObjectPart> lineUp(List<PartInfo> stored) {
        long[] offsets = new long[stored.size() + 1];
        for (int at = 0; at < stored.size(); at++) {
            offsets[at + 1] = offsets[at] + stored.get(at).sizeBytes();
        }
        return new AbstractList<>() {
            @Override
            public ObjectPart get(int at) {
                return new ObjectPart(stored.get(at), new ByteRange(offsets[at], offsets[at + 1] - offsets[at]));
            }

            @Override
            public int size() {
                return stored.size();
            }
        };
    }
}
