package io.keplerfs.files.format;

import io.keplerfs.CorruptFileException;
import io.keplerfs.PartInfo;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The last bytes of an appended file, which its manifest holds until they are worth a chunk.
 *
 * <pre>
 * 32 bytes SHA-256 | bytes | list of (uint part, uint size, text tag)
 * </pre>
 *
 * @param unchecked the stored bytes. A range of an array that does not change. Its position is 0, and must not move
 * @param parts one for each append if the file is encrypted, and otherwise empty
 */
public record InlineTail(ChunkId hash, ByteBuffer unchecked, List<Part> parts) {

    public static final InlineTail EMPTY =
            new InlineTail(ChunkId.of(ByteBuffer.allocate(0)), ByteBuffer.allocate(0), List.of());

    /** Bytes that are encrypted with the salt in this tag. */
    public record Part(int number, int sizeBytes, String tag) {

        public PartInfo info(Instant modifiedAt) {
            return new PartInfo(number, sizeBytes, tag, Optional.empty(), modifiedAt);
        }
    }

    public int sizeBytes() {
        return unchecked.remaining();
    }

    public boolean isEmpty() {
        return sizeBytes() == 0;
    }

    public boolean fitsHash() {
        return isEmpty() || hash.equals(ChunkId.of(unchecked));
    }

    /** Returns a copy of the stored bytes. The arguments name the file in the error. */
    public byte[] verified(String space, String key) throws CorruptFileException {
        if (!fitsHash()) {
            throw new CorruptFileException("the end of " + BucketNames.bucketOf(space) + "/" + key
                    + " does not match its SHA-256 " + hash + ". Read it through another node, and put it again");
        }
        return copy();
    }

    /** Adds stored bytes. The caller has checked {@link #fitsHash}, because the new hash would hide damage. */
    public InlineTail plus(byte[] stored, Optional<Part> part) {
        ByteBuffer all = ByteBuffer.allocate(sizeBytes() + stored.length)
                .put(unchecked.duplicate())
                .put(stored)
                .flip();
        List<Part> allParts = new ArrayList<>(parts);
        part.ifPresent(allParts::add);
        InlineTail longer = new InlineTail(ChunkId.of(all), all, allParts);
        // The hash is the only check of a tail, so a miscalculated one would make right bytes unreadable.
        if (!longer.fitsHash()) {
            throw new IllegalStateException("this node has computed two different hashes of the same bytes, and has"
                    + " appended nothing. Test its memory and processor");
        }
        return longer;
    }

    /** The parts of the whole file, given those in its chunks. */
    public List<PartInfo> partsAfter(List<PartInfo> inChunks, Instant modifiedAt) {
        if (parts.isEmpty()) {
            return inChunks;
        }
        List<PartInfo> all = new ArrayList<>(inChunks);
        parts.forEach(part -> all.add(part.info(modifiedAt)));
        return List.copyOf(all);
    }

    boolean beginsWith(InlineTail other) {
        return other.sizeBytes() <= sizeBytes()
                && other.parts.size() <= parts.size()
                && (beginsAtSameAddress(other)
                        || prefix(other.hash, other.sizeBytes(), other.parts.size())
                                .equals(other));
    }

    /** True only for prefixes of one tail. A history has hundreds of them, and each commit compares them all. */
    @SuppressWarnings("ByteBufferBackingArray") // only the identity of the array counts
    private boolean beginsAtSameAddress(InlineTail other) {
        return unchecked.array() == other.unchecked.array() && unchecked.arrayOffset() == other.unchecked.arrayOffset();
    }

    /** Copies nothing. */
    InlineTail prefix(ChunkId itsHash, int bytes, int partCount) {
        if (bytes > sizeBytes() || partCount > parts.size()) {
            throw new MalformedMessageException("a tail of " + sizeBytes() + " bytes in " + parts.size()
                    + " parts has no prefix of " + bytes + " bytes in " + partCount + " parts");
        }
        return new InlineTail(itsHash, unchecked.slice(0, bytes), parts.subList(0, partCount));
    }

    /** The same tail in an array of its own. A version is read as a range of its whole history. */
    InlineTail detached() {
        return new InlineTail(hash, ByteBuffer.wrap(copy()), List.copyOf(parts));
    }

    private byte[] copy() {
        byte[] bytes = new byte[sizeBytes()];
        unchecked.get(0, bytes);
        return bytes;
    }

    void writeTo(WireWriter out) {
        out.chunk(hash)
                .bytes(unchecked)
                .list(
                        parts,
                        (to, part) -> to.uint(part.number).uint(part.sizeBytes).text(part.tag));
    }

    static InlineTail read(WireReader in) {
        return new InlineTail(
                in.chunk(), in.view(), List.copyOf(in.list(from -> new Part(from.uint(), from.uint(), from.text()))));
    }
}
