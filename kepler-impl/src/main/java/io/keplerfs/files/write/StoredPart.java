package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.encryption.SaltedTag;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.InlineTail;
import io.keplerfs.files.format.Manifest;
import java.util.HashSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Adds one part to an encrypted file, from bytes that are encrypted already. A rebuild restores the versions of a log that way.
 *
 * @param old all of the version that the part follows
 */
record StoredPart(StoredRange old, FileTail chunks, int number, String tag) {

    /** @param given has the data key of the file, and the tag of the part */
    static StoredPart after(StoredRange old, FileTail chunks, Notes given) throws InvalidRequestException {
        int number = chunks.lastPart() + old.manifest().tail().parts().size() + 1;
        boolean isInParts = FileEncryption.hasKey(old.manifest().notes())
                && !chunks.segments().isEmpty()
                && hasSalt(chunks.segments().get(0).tag());
        if (!isInParts || number > PartUpload.MAX_PARTS || !FileEncryption.hasKey(given) || !hasSalt(given.tag())) {
            throw new InvalidRequestException(
                    "these stored bytes cannot follow " + ManifestCommitter.name(old.register())
                            + ". Either both are plain, or the file is encrypted in fewer than " + PartUpload.MAX_PARTS
                            + " parts, and the notes have its data key and a tag with a salt. Put the whole file");
        }
        return new StoredPart(old, chunks, number, given.tag());
    }

    private static boolean hasSalt(String tag) {
        return !SaltedTag.parse(tag).salt().isEmpty();
    }

    /** The file with these bytes in its inline tail. */
    Manifest inline(byte[] bytes) {
        Manifest file = old.manifest();
        return bytes.length == 0
                ? file
                : file.withTail(file.tail().plus(bytes, Optional.of(new InlineTail.Part(number, bytes.length, tag))));
    }

    /** The file without an inline tail. The upload of the join must have pinned the old chunks. */
    CompletableFuture<Manifest> inChunks(Loop loop, Join join, byte[] small, Optional<StoredRange> large) {
        join.resume(old.manifest().withoutTail(), chunks.segments(), new HashSet<>());
        AtomicLong at = new AtomicLong(old.manifest().tailOffset());
        return loop.forEach(
                        old.manifest().tail().parts(),
                        part -> join.add(
                                part.number(),
                                part.tag(),
                                new StoredRange(
                                        old.register(),
                                        old.version(),
                                        old.manifest(),
                                        at.get(),
                                        at.addAndGet(part.sizeBytes()))))
                .thenCompose(stored -> large.map(range -> join.add(number, tag, range))
                        .orElseGet(() -> small.length == 0 ? completedFuture(null) : join.addChunk(number, tag, small)))
                .thenCompose(added -> join.finish());
    }
}
