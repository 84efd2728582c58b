package io.keplerfs.base.ids;

import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * The place of a write among those of one writer. A slot has one request in flight, so a file needs to remember only the latest request of
 * each slot. These are the 62 bits that follow the time in a {@link VersionId}:
 *
 * <pre>
 * mark        10 bits, 0x2d3
 * slot        36 random bits
 * sequence    16 bits
 * </pre>
 *
 * <p>So every release reads the time in such an id. Two writers can draw the same slot, and a random id can have the mark. Either can make
 * a write of the same file indeterminate, but neither lets one happen twice.
 */
public record SlotId(long slot, int sequence) {
    private static final int SEQUENCE_BITS = 16;
    private static final int SLOT_BITS = 36;
    private static final long MARK = 0x2d3;
    private static final long MARK_MASK = 0x3ff;
    private static final long SLOT_MASK = (1L << SLOT_BITS) - 1;
    private static final int LAST_SEQUENCE = (1 << SEQUENCE_BITS) - 1;

    public SlotId {
        if ((slot & ~SLOT_MASK) != 0 || (sequence & ~LAST_SEQUENCE) != 0) {
            throw new IllegalArgumentException(
                    "slot " + slot + " with sequence " + sequence + " does not fit into an id");
        }
    }

    /** The first request of a new slot. */
    public static SlotId first(long random) {
        return new SlotId(random & SLOT_MASK, 0);
    }

    /** Empty for an id that no slot has made. */
    public static Optional<SlotId> of(VersionId id) {
        long bits = id.uuid().getLeastSignificantBits();
        boolean isMarked = ((bits >>> (SLOT_BITS + SEQUENCE_BITS)) & MARK_MASK) == MARK;
        return isMarked && id.notBeforeMillis().isPresent()
                ? Optional.of(new SlotId((bits >>> SEQUENCE_BITS) & SLOT_MASK, (int) bits & LAST_SEQUENCE))
                : Optional.empty();
    }

    /** Empty if the slot has used up its sequence numbers. */
    public Optional<SlotId> next() {
        return sequence == LAST_SEQUENCE ? Optional.empty() : Optional.of(new SlotId(slot, sequence + 1));
    }

    /** @param millis the time of the cluster, in milliseconds since 1970 */
    public VersionId at(long millis) {
        return VersionId.notBefore(millis, (((MARK << SLOT_BITS) | slot) << SEQUENCE_BITS) | sequence);
    }
}
