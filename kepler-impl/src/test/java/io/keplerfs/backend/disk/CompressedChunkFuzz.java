package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.tables.PieceChecksums.PIECE_BYTES;
import static io.keplerfs.fuzz.Parsers.require;

import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Feeds the reader of compressed chunks. The input is a file, which is also tried with a header that passes its checks. */
public final class CompressedChunkFuzz {
    private static final int SIZE_AT = ChunkId.BYTES + 1;

    private CompressedChunkFuzz() {}

    public static List<byte[]> seeds() {
        return Stream.of(
                        CompressibleBytes.text(600, 1),
                        DiskFixture.randomBytes(100, 1),
                        new byte[3 * PIECE_BYTES],
                        Arrays.copyOf(CompressibleBytes.text(2_000, 2), PIECE_BYTES + 1))
                .map(plain -> compress(ByteBuffer.wrap(plain)))
                .map(file -> {
                    byte[] bytes = new byte[file.remaining()];
                    file.get(bytes);
                    return bytes;
                })
                .toList();
    }

    private static ByteBuffer compress(ByteBuffer plain) {
        ByteBuffer room = ByteBuffer.allocate(CompressedChunk.headerBytes(plain.limit()) + plain.limit());
        CompressedChunk.Writer writer = new CompressedChunk.Writer(ChunkId.of(plain), plain.limit(), room);
        writer.add(plain);
        return writer.finish();
    }

    public static void check(byte[] input) {
        ChunkId id = ChunkId.ofHash(Arrays.copyOf(input, ChunkId.BYTES));
        read(id, ByteBuffer.wrap(input));
        read(id, withSoundHeader(input));
        if (input.length > 0) {
            ByteBuffer plain = ByteBuffer.wrap(input);
            require(
                    CompressedChunk.plainBytes(ChunkId.of(plain), compress(plain))
                            .equals(plain),
                    "any bytes come back");
        }
    }

    /** Lets the last block end with the file, and corrects the checksum. A fuzzer would rarely guess both. */
    private static ByteBuffer withSoundHeader(byte[] input) {
        ByteBuffer file = ByteBuffer.wrap(input.clone());
        int size = input.length < SIZE_AT + Integer.BYTES ? 0 : file.getInt(SIZE_AT);
        if (size > 0 && CompressedChunk.headerBytes(size) <= input.length) {
            int sumAt = CompressedChunk.headerBytes(size) - Integer.BYTES;
            int rest = input.length - CompressedChunk.headerBytes(size);
            for (int at = SIZE_AT + Integer.BYTES; at < sumAt - Integer.BYTES; at += Integer.BYTES) {
                rest -= file.getInt(at);
            }
            CRC32C sum = new CRC32C();
            sum.update(file.putInt(sumAt - Integer.BYTES, rest).slice(0, sumAt));
            file.putInt(sumAt, (int) sum.getValue());
        }
        return file;
    }

    @SuppressWarnings("ReferenceEquality") // a refused file comes back itself
    private static void read(ChunkId id, ByteBuffer file) {
        ByteBuffer plain = CompressedChunk.plainBytes(id, file);
        boolean refused = plain == file;
        require(refused || plain.remaining() == file.getInt(SIZE_AT), "the result has the recorded size");
        require(
                CompressedChunk.matches(id, file)
                        == (!refused && ChunkId.of(plain).equals(id)),
                "the check before a replacement agrees with the reader");
    }
}
