package io.keplerfs.cluster.repair.compare;

import com.google.common.collect.Range;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Encodes the messages with which two nodes compare their registers and references.
 *
 * <p>References can be read in any stage. All other questions need both nodes in the same settled stage.
 *
 * <pre>
 * request     u8 kind | u8 question | long stage | u8 digest kind | rest
 * answer      u8 0 | long last epoch in which the node was informed | rest, or u8 1: that is not the settled stage here
 *
 * 0 roots     list of (uint first partition | uint last)
 *   answer    list of (uint partition | digest), zeros left out
 * 1 cells     list of uint partition, at most 64
 *   answer    list of (uint cell | digest), zeros left out
 * 2 items     list of uint cell of registers, ascending, at most 256 | item after
 *   answer    list of item, ascending, 16,384 unless they are the last ones
 * 3 registers list of item, at most 200
 *   answer    list of (register | ballot accepted | bytes value), some of those that are still there
 * 4 references list of uint cell, ascending, at most 256 | bool has cursor | [ reference ]
 *   answer    list of entry, 200 unless they are the last ones
 * 5 offer     list of entry, at most 200
 *   answer    lacking
 * 6 verify    bool hash | list of (chunk | uint size), at most 16
 *   answer    lacking
 *
 * reference   chunk | uuid upload | text bucket | text key | u8 state: 0 INTENT, 1 REF, 2 DROPPED | long since
 * entry       reference | uint size, 0 without a live copy | bool old
 * lacking     list of chunk | long hashed bytes
 * item        uint cell | digest
 * digest      16 bytes
 * </pre>
 *
 * <p>The size 0 in {@code verify} says that the sender has no good replica.
 */
public final class DigestMessages {
    enum Question {
        ROOTS,
        CELLS,
        ITEMS,
        REGISTERS,
        REFERENCES,
        OFFER,
        VERIFY
    }

    static final int FOLLOWS = 0;
    static final int OTHER_STAGE = 1;

    /** Limit for chunks to verify, which an owner hashes within seconds. */
    public static final int MAX_VERIFIED = 16;
    /** Limit for requested cells, 78 KB of sums. */
    static final int MAX_PARTITIONS = 64;

    static final int MAX_CELLS = 256;
    /** Limit for one answer, 300 KB. A larger cell takes several answers. */
    static final int MAX_ITEMS = 16_384;
    /** Limit for the rows of one answer, so that the caller stores them quickly. */
    public static final int MAX_ROWS = 200;
    /** An answer ends after this many bytes of values. */
    static final int MAX_VALUE_BYTES = 1 << 20;

    private DigestMessages() {}

    /** The chunks that an owner needs and has no good copy of, and how much it has hashed to find out. */
    public record Lacking(List<ChunkId> chunks, long hashedBytes) {
        void write(WireWriter out) {
            out.list(chunks, WireWriter::chunk).int64(hashedBytes);
        }

        static Lacking read(WireReader in) {
            return new Lacking(in.list(WireReader::chunk), in.int64());
        }
    }

    /** One register with its accepted ballot, by its hash. */
    record Item(DigestCell cell, Digest digest) {
        static final Comparator<Item> ORDER =
                Comparator.comparing((Item item) -> item.cell().index()).thenComparing(Item::digest);

        void write(WireWriter out) {
            DigestMessages.write(out.uint(cell.index()), digest);
        }

        static Item read(WireReader in) {
            return new Item(readCell(in, DigestKind.REGISTERS), DigestMessages.digest(in));
        }
    }

    record RegisterEntry(RegisterKey key, Ballot accepted, byte[] value) {
        void write(WireWriter out) {
            out.register(key).ballot(accepted).bytes(value);
        }

        static RegisterEntry read(WireReader in) {
            return new RegisterEntry(in.register(), in.ballot(), in.bytes());
        }

        Digest digest() {
            return Digest.of(key, accepted);
        }
    }

    /**
     * A live reference, as one node tells it to another.
     *
     * @param sizeBytes of the sender's copy, 0 if it has no live one
     * @param old whether the receiver may have released and forgotten it
     */
    public record ReferenceEntry(Reference reference, int sizeBytes, boolean old) {
        void write(WireWriter out) {
            writeReference(out, reference);
            out.uint(sizeBytes).bool(old);
        }

        static ReferenceEntry read(WireReader in) {
            return new ReferenceEntry(readReference(in), in.uint(), in.bool());
        }

        public ChunkId chunk() {
            return reference.chunk();
        }

        public VersionId upload() {
            return reference.pin().upload();
        }

        Reference asIntent() {
            return new Reference(chunk(), reference.pin(), Reference.State.INTENT, reference.sinceMillis());
        }
    }

    public static void writeReference(WireWriter out, Reference reference) {
        out.chunk(reference.chunk())
                .pin(reference.pin())
                .constant(reference.state())
                .int64(reference.sinceMillis());
    }

    public static Reference readReference(WireReader in) {
        return new Reference(in.chunk(), in.pin(), in.constant(Reference.State.class), in.int64());
    }

    /** A ring gives neighbouring partitions to the same owners, so they travel as ranges. */
    static WireWriter writePartitions(WireWriter out, BitSet partitions) {
        List<Integer> firsts = partitions.stream()
                .filter(at -> at == 0 || !partitions.get(at - 1))
                .boxed()
                .toList();
        return out.list(firsts, (writer, first) -> writer.uint(first).uint(partitions.nextClearBit(first) - 1));
    }

    static BitSet readPartitions(WireReader in) {
        BitSet partitions = new BitSet();
        in.list(range -> Range.closed(partition(range), partition(range)))
                .forEach(range -> partitions.set(range.lowerEndpoint(), range.upperEndpoint() + 1));
        return partitions;
    }

    public static <T> List<T> atMost(int most, List<T> items) {
        if (items.size() > most) {
            throw new MalformedMessageException("asked about " + items.size() + " items, the limit is " + most);
        }
        return items;
    }

    static void write(WireWriter out, Digest digest) {
        out.int64(digest.high()).int64(digest.low());
    }

    static Digest digest(WireReader in) {
        return new Digest(in.int64(), in.int64());
    }

    static DigestCell readCell(WireReader in, DigestKind kind) {
        return in.value(() -> DigestCell.at(kind, in.uint()));
    }

    static int partition(WireReader in) {
        int partition = in.uint();
        if (partition >= DigestCell.PARTITIONS) {
            throw new MalformedMessageException("no partition " + partition);
        }
        return partition;
    }

    static void writeSums(WireWriter out, Map<Integer, Digest> sums) {
        out.list(List.copyOf(sums.entrySet()), (writer, sum) -> write(writer.uint(sum.getKey()), sum.getValue()));
    }

    static Map<Integer, Digest> readSums(WireReader in) {
        return in.map(WireReader::uint, DigestMessages::digest);
    }
}
