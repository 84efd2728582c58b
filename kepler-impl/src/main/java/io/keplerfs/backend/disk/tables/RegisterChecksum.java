package io.keplerfs.backend.disk.tables;

import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.base.wire.Crc;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.RegisterRow;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Finds changed bits in a row of {@code files}, and keeps the one thing that must outlive them: no ballot above this time was
 * promised or accepted. The column {@code files.checksum}:
 *
 * <pre>
 * byte 0      8               12                16
 *      | time | CRC-32C of it | CRC-32C of the row |
 * </pre>
 *
 * <p>Rows of schemas up to 9 have none, until they are written again.
 *
 * <p>The checksum of the row covers
 * {@code text bucket | long shard | text key | ballot promised | ballot accepted | bool live | bytes value | memory: the rest}.
 * For a live row it is then xored with the number of bytes of the value that no listing needs.
 */
final class RegisterChecksum {
    private static final int OF_ROW = Long.BYTES + Integer.BYTES;
    private static final int BYTES = OF_ROW + Integer.BYTES;

    private RegisterChecksum() {}

    static byte[] of(RegisterRow row) {
        ByteBuffer checksum = ByteBuffer.allocate(BYTES)
                .putLong(Math.max(row.promised().time(), row.accepted().time()));
        return checksum.putInt(crc(checksum.array(), 0, Long.BYTES))
                .putInt(ofRow(row))
                .array();
    }

    static boolean fits(byte[] checksum, RegisterRow row) {
        return checksum.length == 0
                || (checksum.length == BYTES && ByteBuffer.wrap(checksum).getInt(OF_ROW) == ofRow(row));
    }

    /** As above, for a live row of whose value only the sum is at hand. False for a row without a checksum. */
    static boolean fits(byte[] checksum, RegisterRow cut, LogEntry.ValueSum value) {
        CRC32C begin = new CRC32C();
        begin.update(beforeValue(cut, value.bytes()));
        long withValue = Crc.CRC32C.combine(begin.getValue(), value.crc(), value.bytes());
        byte[] memory = cut.memory();
        long whole =
                Crc.CRC32C.combine(withValue, Integer.toUnsignedLong(crc(memory, 0, memory.length)), memory.length);
        return checksum.length == BYTES
                && ByteBuffer.wrap(checksum).getInt(OF_ROW) == ((int) whole ^ (value.bytes() - cut.listedBytes()));
    }

    /** The highest time of a ballot that the row has promised or accepted. Empty if that is damaged too. */
    static Optional<Long> highestTime(byte[] checksum) {
        return checksum.length == BYTES && ByteBuffer.wrap(checksum).getInt(Long.BYTES) == crc(checksum, 0, Long.BYTES)
                ? Optional.of(ByteBuffer.wrap(checksum).getLong())
                : Optional.empty();
    }

    private static int ofRow(RegisterRow row) {
        CRC32C crc = new CRC32C();
        crc.update(beforeValue(row, row.value().length));
        crc.update(row.value());
        crc.update(row.memory());
        // Rows of earlier releases are listed whole, so their checksums stay right.
        return (int) crc.getValue() ^ (row.live() ? row.value().length - row.listedBytes() : 0);
    }

    private static ByteBuffer beforeValue(RegisterRow row, int valueBytes) {
        return new WireWriter()
                .text(row.key().bucket())
                .int64(row.key().shard())
                .text(row.key().key())
                .ballot(row.promised())
                .ballot(row.accepted())
                .bool(row.live())
                .uint(valueBytes)
                .toBuffer();
    }

    private static int crc(byte[] bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        return (int) crc.getValue();
    }
}
