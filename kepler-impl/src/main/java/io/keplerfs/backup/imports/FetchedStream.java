package io.keplerfs.backup.imports;

import io.keplerfs.backup.s3.S3Source;
import io.keplerfs.base.wire.BlockStream;
import java.io.IOException;
import java.util.Optional;

/** Counts the bytes of a download, and fails in place of returning the last ones if they do not match the ETag. So no put of it can succeed. */
final class FetchedStream extends BlockStream {
    private final S3Source.Download object;
    private final Optional<ETagCheck> check;
    private final ImportTally tally;
    private long leftBytes;

    FetchedStream(S3Source.Download object, Optional<ETagCheck> check, ImportTally tally) {
        this.object = object;
        this.check = check;
        this.tally = tally;
        this.leftBytes = object.sizeBytes();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        // The JDK delivers 16 KiB at a time, and a put should not pay for each of them.
        int count = object.bytes().readNBytes(into, offset, length);
        if (count == 0) {
            return length == 0 ? 0 : -1;
        }
        leftBytes -= count;
        if (check.isPresent()) {
            check.get().add(into, offset, count);
            if (leftBytes == 0) {
                check.get().requireMatch();
            }
        }
        tally.fetched(count);
        return count;
    }
}
