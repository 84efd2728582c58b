package io.keplerfs.cluster.replication;

import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Message;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The formats of the requests about chunks and uploads, and the codes in their answers.
 *
 * <pre>
 * pin      u8 kind | chunk | uint size | bool new | pin                -> u8 1 have it, 0 send it, 2 the upload was released,
 *                                                                            3 pinned, but there is no room for the bytes
 * pin stored u8 kind | pin | list of chunk                            -> for each chunk u8 1, 0 or 2, as above
 * put      u8 kind | chunk | bool new | pin, if new | crc              -> u8 1 stored, 2 or 3 as above
 *          body: the bytes
 * get      u8 kind | chunk | uint offset | uint length | bool verify   -> u8 0 here | long crc (body: the bytes)
 *                                                                         u8 1 missing, 2 read error
 *                                                                         u8 2 | u8 0 only the hash is wrong
 * unpin    u8 kind | list of uuid upload                               -> for each u8 0 all are released, 1 more are left: ask again
 * confirm  u8 kind | list of uuid upload                               -> for each u8 0
 * state    u8 kind | list of uuid upload                               -> for each u8 0 unknown, 1 confirmed, 2 released
 * </pre>
 *
 * <p>New bytes belong to an upload that is still running. Others are copies of acknowledged chunks, for which more room is
 * kept. The put of new bytes repeats their pin, so an owner that answers "send it" need not have recorded that pin.
 * A small chunk comes without a pin before it. So a put checks all that a pin checks.
 * {@link HashedChunk} has the format of its {@code crc}. A copy has one only if no replica matches the id.
 *
 * <p>The answers to pin, pin stored and put are <em>receipts</em>. They end with {@code long stage}, which the node had entered when
 * all was durable.
 *
 * <p>The {@code crc} of a get is the CRC-32C of the body, followed by the chunk's id and the offset. A node omits it in an answer to
 * itself, and a node of the last release sends none.
 *
 * <p>The request "pin stored" names up to 1,000 chunks.
 */
final class ChunkMessages {
    static final int FOUND = 0;
    static final int MISSING = 1;
    static final int UNREADABLE = 2;
    static final int NEEDED = 0;
    static final int HAVE = 1;
    static final int RELEASED = 2;
    static final int NO_ROOM = 3;
    static final int ALL_RELEASED = 0;
    static final int MORE_LEFT = 1;

    private ChunkMessages() {}

    /** The checksum in the answer to a get. It also shows that the bytes are those that were asked for. */
    static long crcOf(ByteBuffer body, ChunkId chunk, int offset) {
        CRC32C crc = new CRC32C();
        crc.update(body.duplicate());
        crc.update(new WireWriter().chunk(chunk).uint(offset).toBuffer());
        return crc.getValue();
    }

    /** The last release takes this answer for a read error, and so does not count the replica as lost. */
    static Message wrongHash() {
        return new WireWriter().u8(UNREADABLE).u8(0).toMessage();
    }

    static Message code(int value) {
        return new WireWriter().u8(value).toMessage();
    }
}
