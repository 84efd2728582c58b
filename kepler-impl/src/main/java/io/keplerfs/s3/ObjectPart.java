package io.keplerfs.s3;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileSnapshot;
import io.keplerfs.PartInfo;
import io.keplerfs.web.ByteRange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One part of a completed multipart object.
 *
 * @param number that it had in its upload
 * @param range where it lies in the object
 */
record ObjectPart(int number, ByteRange range, PartTag tag) {
    /** Lists the parts that have bytes. Empty for an object that was not uploaded in parts over S3. */
    static CompletableFuture<List<ObjectPart>> allOf(FileSnapshot object) {
        return ObjectNote.MULTIPART.in(object.info().notes()).isEmpty()
                ? completedFuture(List.of())
                : object.partsAsync().thenApply(ObjectPart::lineUp);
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
