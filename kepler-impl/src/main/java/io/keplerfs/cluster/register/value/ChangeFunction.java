package io.keplerfs.cluster.register.value;

import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;

/**
 * Computes the new value of a register from the current one. It runs on the loop, perhaps several times, and must be quick. If it
 * writes, its outcome is in the {@link Ledger}. At format level 6, its last run is on the value that the write has replaced.
 */
@FunctionalInterface
public interface ChangeFunction {
    Decision apply(RegisterValue current);

    /** Whether {@link #applyToSummary} probably has a decision. Promises then leave out long content. A wrong answer costs only time. */
    default boolean mayDecideOnSummary() {
        return false;
    }

    /**
     * As {@link #apply}, for a value whose payload may end with its {@link Summary}. The decision must be the one that the whole value
     * would give, and must take nothing of this payload along.
     *
     * @return empty if the change needs the whole value
     */
    default Optional<Decision> applyToSummary(RegisterValue summary) {
        return Optional.empty();
    }

    /**
     * Whether the change depends on the current value. If not, the first attempt skips the prepare round and applies
     * the change to {@link RegisterValue#NONE}.
     */
    default boolean needsCurrent() {
        return true;
    }

    /** Whether another request with the same id may have been committed, although this one claims to be the first attempt. */
    default boolean mayBeRepeated() {
        return false;
    }

    /**
     * What the {@link Ledger} keeps about the decision that {@link #apply} has made last, beside whether it was a refusal.
     *
     * @return at most 35 bytes. Empty if the decision writes nothing and is no answer to the request, which may then still run
     */
    default Optional<byte[]> outcomeOf(Decision decision) {
        boolean isAnswer = decision instanceof Refuse refuse ? !refuse.forNow() : !(decision instanceof Decline);
        return isAnswer ? Optional.of(new byte[0]) : Optional.empty();
    }

    /** Takes the place of {@link #apply} for a request that was refused before, with this outcome. It must not write. */
    default Decision refusedBefore(byte[] outcome) {
        return new Refuse("an earlier attempt of this request was refused");
    }

    /** The writes that this one has replaced before they reached the register. The ledger keeps them as done, whatever becomes of this one. */
    default List<VersionId> replacedWrites() {
        return List.of();
    }

    /** The requests before this write that the register has never seen, as in another cluster. Its horizons rise to their times. */
    default Ledger missedRequests() {
        return Ledger.EMPTY;
    }

    /** Whether the change writes on nearly any value. An owner then saves a round trip if it does, and loses some time if not. */
    default boolean isLikelyToWrite() {
        return false;
    }

    /** Whether the change writes only on one version that its caller has named. A repetition of it then fails that condition. */
    default boolean namesItsBase() {
        return false;
    }

    /** Whether the new payload repeats much of the current one. Owners then get only a {@link Delta}. */
    default boolean keepsMostBytes() {
        return false;
    }

    /** What the write that {@link #apply} has decided last does to the disks. */
    default SpaceUse spaceUse() {
        return SpaceUse.COPY;
    }

    /** Writes the payload over any value. */
    static ChangeFunction overwriteWith(byte[] payload) {
        return always(new Write(payload, false));
    }

    /** Writes a tombstone over any value. */
    static ChangeFunction toTombstone(byte[] payload) {
        return always(new Write(payload, true));
    }

    private static ChangeFunction always(Write write) {
        return new ChangeFunction() {
            @Override
            public Decision apply(RegisterValue current) {
                return write;
            }

            @Override
            public boolean needsCurrent() {
                return false;
            }
        };
    }

    /** What to do with the current value. */
    sealed interface Decision permits Write, Decline, Keep {}

    /** Leaves the current value. The caller gets the result when that value is certain. */
    @FunctionalInterface
    non-sealed interface Decline extends Decision {
        ChangeResult resultOn(RegisterValue current);
    }

    /**
     * Replaces the current value.
     *
     * @param tombstone whether the new value means "deleted"
     * @param fence fencing token of this write, 0 for none. Owners remember the highest, see {@link WriteHistory#fence}
     * @param known earlier writes that this one replaces, although they may never have been in this register. They count
     *     as ancestors
     * @param freshAt see {@link RegisterValue#freshAt}. 0 for a write that depends on the current version, and inherits that time
     */
    record Write(byte[] payload, boolean tombstone, long fence, List<RegisterValue.PastWrite> known, long freshAt)
            implements Decision {
        public Write(byte[] payload, boolean tombstone, long fence, List<RegisterValue.PastWrite> known) {
            this(payload, tombstone, fence, known, 0);
        }

        public Write(byte[] payload, boolean tombstone, long fence) {
            this(payload, tombstone, fence, List.of());
        }

        public Write(byte[] payload, boolean tombstone) {
            this(payload, tombstone, 0);
        }
    }

    /**
     * Leaves the current value, because the condition of the caller does not hold.
     *
     * @param reason text for the caller
     */
    record Refuse(String reason, boolean forNow) implements Decline {
        public Refuse(String reason) {
            this(reason, false);
        }

        /** The caller has something to do first, and then tries again. */
        public static Refuse forNow(String reason) {
            return new Refuse(reason, true);
        }

        @Override
        public ChangeResult resultOn(RegisterValue current) {
            return new ChangeResult.Refused(reason, current, forNow);
        }
    }

    /** Leaves the current value, because it is what the caller wanted. */
    record Keep() implements Decision {}
}
