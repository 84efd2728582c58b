package io.keplerfs.spring.moves;

import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.inner.CompareAndSet;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Remembers what a move has seen in rows, as a set of hashes that only grows. A mark can only turn a row into a conflict, so it never
 * makes a move change one. Thread-safe.
 *
 * <p>The set is spread over files in a folder of the trash, with 8 bytes for each mark. So each mark is stored at once by one small put.
 */
record MoveMarks(Bucket trash, String folder) {
    private static final int FILES = 1024;

    private record Part(ByteBuffer marks, PutOptions ifUnchanged) {
        boolean has(long mark) {
            return IntStream.range(0, marks.capacity() / Long.BYTES)
                    .anyMatch(index -> marks.getLong(index * Long.BYTES) == mark);
        }

        byte[] with(long mark) {
            return ByteBuffer.allocate(marks.capacity() + Long.BYTES)
                    .put(marks.duplicate())
                    .putLong(mark)
                    .array();
        }
    }

    boolean has(long mark) throws KeplerException {
        return read(mark).has(mark);
    }

    void add(long mark) throws KeplerException {
        var unused = CompareAndSet.repeatBlocking(() -> {
            Part part = read(mark);
            return part.has(mark)
                    ? Optional.empty()
                    : Optional.of(trash.put(keyOf(mark), part.with(mark), part.ifUnchanged));
        });
    }

    private Part read(long mark) throws KeplerException {
        try {
            FileSnapshot file = trash.snapshot(keyOf(mark), GetOptions.defaults());
            byte[] marks = Waiting.forResult(file.readAsync(0, (int) file.info().sizeBytes()));
            return new Part(
                    ByteBuffer.wrap(marks), PutOptions.ifMatch(file.info().etag()));
        } catch (NotFoundException none) {
            return new Part(ByteBuffer.allocate(0), PutOptions.ifAbsent());
        }
    }

    private String keyOf(long mark) {
        return folder + Math.floorMod(mark, FILES);
    }
}
