package io.keplerfs.cluster.register.value;

import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.ids.InvocationIds;
import io.keplerfs.base.ids.SlotId;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The outcomes of the latest requests for one register, which are chosen together with its value. {@link #judge} is the rule that lets a
 * write happen once. It has no disk, clock or thread. See docs/internals/protocol.md#at-most-once.
 *
 * <p>Every request that has run has its own entry, or a later request of its slot has one, or its time is not above the horizon.
 *
 * <pre>
 * ledger   ulong horizon of slots | ulong horizon of other ids | list of entry
 * entry    u8 kind, plus 4 if its id is that of the value, plus 8 if its time is that of its id | [ uuid id ] | [ ulong time ]
 *          | bytes outcome
 * </pre>
 *
 * @param slotHorizonMillis the latest time of all entries that were dropped and whose ids have a {@linkplain SlotId slot}
 * @param otherHorizonMillis the same for other ids. Their clocks can be anybody's, and must not hold up the writers with slots
 */
public record Ledger(List<Entry> entries, long slotHorizonMillis, long otherHorizonMillis) {
    public static final Ledger EMPTY = new Ledger(List.of(), 0, 0);

    /** For slots and for other ids each. A first attempt is unknown if so many other writers overtake it. */
    public static final int MOST_ENTRIES = 128;

    /** With it, a ledger takes at most 16 KiB. */
    static final int MOST_OUTCOME_BYTES = 35;

    private static final int KIND_MASK = 3;
    private static final int ID_OF_VALUE = 4;
    private static final int TIME_OF_ID = 8;

    /** What is known about a request. The first three are the kinds of entries, and are stored by their position. */
    public enum Verdict {
        DONE,
        REFUSED,
        /** It was sent as a first value, which another first value has hidden. Only its proposer can know that it was never chosen. */
        HIDDEN,
        /** It may have run. */
        UNKNOWN,
        /** It has not run. */
        NEW
    }

    /** @param outcome what the caller was told. It is opaque to the register, and must not change */
    @SuppressWarnings("ArrayRecordComponent") // only Ledger.has compares entries
    public record Entry(VersionId id, long timeMillis, Verdict kind, byte[] outcome) {
        public Entry {
            if (kind.compareTo(Verdict.HIDDEN) > 0 || outcome.length > MOST_OUTCOME_BYTES) {
                throw new IllegalArgumentException("no entry is " + kind + " with " + outcome.length + " bytes");
            }
        }

        /** An entry without details. */
        public Entry(VersionId id, long timeMillis, Verdict kind) {
            this(id, timeMillis, kind, new byte[0]);
        }

        private boolean hasSlot() {
            return SlotId.of(id).isPresent();
        }

        private boolean isNotBefore(SlotId other) {
            return SlotId.of(id)
                    .filter(own -> own.slot() == other.slot() && own.sequence() >= other.sequence())
                    .isPresent();
        }

        private Entry notEarlierThan(long millis) {
            return millis <= timeMillis ? this : new Entry(id, millis, kind, outcome);
        }
    }

    public Ledger {
        entries = List.copyOf(entries);
    }

    public Optional<Entry> find(VersionId id) {
        for (Entry entry : entries) {
            if (entry.id.equals(id)) {
                return Optional.of(entry);
            }
        }
        return Optional.empty();
    }

    /** Whether the ledger has an entry which says that the write is done. */
    public boolean isDone(VersionId id) {
        return find(id).filter(entry -> entry.kind == Verdict.DONE).isPresent();
    }

    public boolean has(Entry entry) {
        return find(entry.id)
                .filter(own -> own.kind == entry.kind
                        && own.timeMillis == entry.timeMillis
                        && Arrays.equals(own.outcome, entry.outcome))
                .isPresent();
    }

    /** The attempt of the same call of an S3 client that has an entry. */
    public Optional<VersionId> otherAttemptOf(VersionId id) {
        return InvocationIds.isOne(id)
                ? entries.stream()
                        .map(Entry::id)
                        .filter(other -> !other.equals(id) && InvocationIds.areOfOneCall(id, other))
                        .findFirst()
                : Optional.empty();
    }

    public Verdict judge(WriteRequest request) {
        Optional<Entry> own = find(request.id());
        if (own.isPresent()) {
            boolean isSentAnew = own.get().kind == Verdict.REFUSED && request.sentAnewMillis() > own.get().timeMillis;
            return isSentAnew ? Verdict.NEW : own.get().kind;
        }
        return mayHaveDropped(request.id(), request.notBeforeMillis()) ? Verdict.UNKNOWN : Verdict.NEW;
    }

    /** The verdict about the request that has left this entry in another ledger. */
    public Verdict judge(Entry other) {
        return judge(new WriteRequest(other.id, other.timeMillis, other.timeMillis, 0, false, false));
    }

    private boolean mayHaveDropped(VersionId id, long notBeforeMillis) {
        SlotId slot = SlotId.of(id).orElse(null);
        if (slot == null) {
            return notBeforeMillis <= otherHorizonMillis || otherAttemptOf(id).isPresent();
        }
        return notBeforeMillis <= slotHorizonMillis
                || entries.stream().anyMatch(entry -> entry.timeMillis >= notBeforeMillis && entry.isNotBefore(slot));
    }

    /** Adds an entry, in place of an earlier one of its id. */
    public Ledger with(Entry added) {
        List<Entry> next = new ArrayList<>(entries);
        long time = find(added.id).map(Entry::timeMillis).orElse(0L);
        next.removeIf(entry -> entry.id.equals(added.id));
        next.add(added.notEarlierThan(time));
        return new Ledger(next, slotHorizonMillis, otherHorizonMillis);
    }

    /**
     * Lets the latest request of each slot replace the earlier ones. Its entry takes the highest of their times.
     *
     * @param stays the entries that are not replaced
     */
    public Ledger oneForEachSlot(Predicate<Entry> stays) {
        if (entries.size() < 2) {
            return this;
        }
        List<Entry> next = new ArrayList<>(entries);
        Map<Long, Integer> placeOfLatest = new HashMap<>();
        for (int at = 0; at < entries.size(); at++) {
            SlotId slot = SlotId.of(entries.get(at).id).orElse(null);
            if (slot != null) {
                placeOfLatest.merge(
                        slot.slot(), at, (before, now) -> entries.get(before).isNotBefore(slot) ? before : now);
            }
        }
        BitSet replaced = new BitSet();
        for (int at = 0; at < entries.size(); at++) {
            Entry entry = entries.get(at);
            int latest = SlotId.of(entry.id)
                    .map(slot -> placeOfLatest.get(slot.slot()))
                    .orElse(at);
            if (latest != at && !stays.test(entry)) {
                next.set(latest, next.get(latest).notEarlierThan(entry.timeMillis));
                replaced.set(at);
            }
        }
        List<Entry> kept = IntStream.range(0, next.size())
                .filter(at -> !replaced.get(at))
                .mapToObj(next::get)
                .toList();
        return new Ledger(kept, slotHorizonMillis, otherHorizonMillis);
    }

    /**
     * Drops the entries that are older than a day, and the oldest beyond the limit. The horizons rise to their times.
     *
     * @param mostEntries for slots and for other ids each
     * @param stays the ids of the requests that are being committed
     */
    public Ledger trimmed(int mostEntries, long nowMillis, Predicate<VersionId> stays) {
        return trimmed(mostEntries, nowMillis, stays, 0);
    }

    /** @param agelessBeforeMillis entries from before this time are dropped only for the limit */
    public Ledger trimmed(int mostEntries, long nowMillis, Predicate<VersionId> stays, long agelessBeforeMillis) {
        long oldestMillis = nowMillis - ClientRequest.REPEATED_WITHIN.toMillis();
        Predicate<Entry> lasts = entry -> entry.timeMillis >= oldestMillis || entry.timeMillis < agelessBeforeMillis;
        if (entries.size() <= mostEntries && entries.stream().allMatch(lasts)) {
            return this;
        }
        List<Entry> latestFirst = new ArrayList<>(entries);
        latestFirst.sort(Comparator.comparing((Entry entry) -> stays.test(entry.id))
                .thenComparingLong(Entry::timeMillis)
                .reversed());
        List<Entry> kept = new ArrayList<>();
        int slots = 0;
        long slotHorizon = slotHorizonMillis;
        long otherHorizon = otherHorizonMillis;
        for (Entry entry : latestFirst) {
            boolean hasSlot = entry.hasSlot();
            boolean fits = (hasSlot ? slots : kept.size() - slots) < mostEntries;
            if ((fits && lasts.test(entry)) || stays.test(entry.id)) {
                kept.add(entry);
                slots += hasSlot ? 1 : 0;
            } else if (hasSlot) {
                slotHorizon = Math.max(slotHorizon, entry.timeMillis);
            } else {
                otherHorizon = Math.max(otherHorizon, entry.timeMillis);
            }
        }
        return new Ledger(kept, slotHorizon, otherHorizon);
    }

    /** The same ledger for a register that may have had further requests up to this time. */
    public Ledger forgetting(long upToMillis) {
        return covers(upToMillis)
                ? this
                : new Ledger(
                        entries, Math.max(slotHorizonMillis, upToMillis), Math.max(otherHorizonMillis, upToMillis));
    }

    /** The same ledger for a register that may have had the requests of the other one too. Each horizon rises only for its own ids. */
    public Ledger forgetting(Ledger other) {
        return covers(other)
                ? this
                : new Ledger(
                        entries,
                        Math.max(slotHorizonMillis, other.latestMillis(true)),
                        Math.max(otherHorizonMillis, other.latestMillis(false)));
    }

    /** Whether the horizons keep out every request of the other ledger. */
    public boolean covers(Ledger other) {
        return slotHorizonMillis >= other.latestMillis(true) && otherHorizonMillis >= other.latestMillis(false);
    }

    private long latestMillis(boolean ofSlots) {
        return entries.stream()
                .filter(entry -> entry.hasSlot() == ofSlots)
                .mapToLong(Entry::timeMillis)
                .reduce(ofSlots ? slotHorizonMillis : otherHorizonMillis, Math::max);
    }

    /** Whether no request up to this time counts as new. */
    public boolean covers(long upToMillis) {
        return Math.min(slotHorizonMillis, otherHorizonMillis) >= upToMillis;
    }

    /** The horizon that a request with this id must be above. */
    public long horizonFor(VersionId id) {
        return SlotId.of(id).isPresent() ? slotHorizonMillis : otherHorizonMillis;
    }

    /** No request that has run is later. */
    public long latestMillis() {
        return entries.stream()
                .mapToLong(Entry::timeMillis)
                .reduce(Math.max(slotHorizonMillis, otherHorizonMillis), Math::max);
    }

    /** All that the caller of one request needs. The result must never be stored. */
    public Ledger only(VersionId id) {
        return new Ledger(find(id).stream().toList(), 0, 0);
    }

    byte[] encode(VersionId ofValue) {
        WireWriter out = new WireWriter().ulong(slotHorizonMillis).ulong(otherHorizonMillis);
        return out.list(entries, (to, entry) -> write(to, entry, ofValue)).toBytes();
    }

    @SuppressWarnings("EnumOrdinal") // the kinds are stored by their position
    private static void write(WireWriter out, Entry entry, VersionId ofValue) {
        boolean isOfValue = entry.id.equals(ofValue);
        boolean hasTimeOfId = entry.timeMillis == entry.id.notBeforeMillis().orElse(0);
        out.u8(entry.kind.ordinal() | (isOfValue ? ID_OF_VALUE : 0) | (hasTimeOfId ? TIME_OF_ID : 0));
        if (!isOfValue) {
            out.version(entry.id);
        }
        if (!hasTimeOfId) {
            out.ulong(entry.timeMillis);
        }
        out.bytes(entry.outcome);
    }

    static Ledger decode(byte[] bytes, VersionId ofValue) {
        WireReader in = new WireReader(bytes);
        long slotHorizon = in.ulong();
        long otherHorizon = in.ulong();
        List<Entry> entries = in.list(one -> read(one, ofValue));
        in.end();
        return new Ledger(entries, slotHorizon, otherHorizon);
    }

    private static Entry read(WireReader in, VersionId ofValue) {
        int flags = in.u8();
        if (flags > (KIND_MASK | ID_OF_VALUE | TIME_OF_ID)) {
            throw new MalformedMessageException("an entry of a ledger has the flags " + flags);
        }
        VersionId id = (flags & ID_OF_VALUE) != 0 ? ofValue : in.version();
        long time = (flags & TIME_OF_ID) != 0 ? id.notBeforeMillis().orElse(0) : in.ulong();
        byte[] outcome = in.bytes();
        return in.value(() -> new Entry(id, time, Verdict.values()[flags & KIND_MASK], outcome));
    }
}
