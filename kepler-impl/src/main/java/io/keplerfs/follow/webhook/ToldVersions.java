package io.keplerfs.follow.webhook;

import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The versions for which a webhook owes no event: all before a time, and a list of later ones. The follower stores its text with the
 * cursor. A version that is missing here only has its event again. The text is the Base64 of:
 *
 * <pre>
 * long until | for each entry: long since | long id     times are those of the cluster, in ms since 1970
 * </pre>
 *
 * @param until versions that were the newest before this time have had their event, or are older than the webhook
 * @param later the newest first
 */
record ToldVersions(Instant until, Set<Entry> later) {
    /** The state is stored after each page, and must stay a small file. */
    static final int MAX_ENTRIES = 1000;

    /**
     * One time at which a version became the newest. It does so again when a newer one is removed.
     *
     * @param id both halves of the version's id, folded into one
     */
    record Entry(long sinceMillis, long id) {
        static Optional<Entry> of(Change change) {
            long id = change.version().uuid().getMostSignificantBits()
                    ^ change.version().uuid().getLeastSignificantBits();
            return change.newestSince().map(since -> new Entry(since.toEpochMilli(), id));
        }
    }

    /** @param start the time of the first cursor, which counts if the text is empty or damaged */
    static ToldVersions parse(String text, Instant start) {
        ToldVersions none = new ToldVersions(start, Set.of());
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.wrap(Base64.getDecoder().decode(text));
        } catch (IllegalArgumentException damaged) {
            return none;
        }
        if (bytes.remaining() % (2 * Long.BYTES) != Long.BYTES) {
            return none;
        }
        Instant until = Instant.ofEpochMilli(bytes.getLong());
        Set<Entry> later = new LinkedHashSet<>();
        while (bytes.hasRemaining()) {
            later.add(new Entry(bytes.getLong(), bytes.getLong()));
        }
        return new ToldVersions(until, later);
    }

    String toText() {
        ByteBuffer bytes =
                ByteBuffer.allocate(Long.BYTES * (1 + 2 * later.size())).putLong(until.toEpochMilli());
        later.forEach(entry -> bytes.putLong(entry.sinceMillis).putLong(entry.id));
        return Base64.getEncoder().encodeToString(bytes.array());
    }

    boolean has(Change change) {
        return change.isEditOfVersionBefore(until)
                || Entry.of(change).filter(later::contains).isPresent();
    }

    /** What is told when these changes of the page are delivered, or recorded as failed. */
    ToldVersions after(ChangePage page, List<Change> delivered) {
        Instant next = page.toldUntil().filter(until::isBefore).orElse(until);
        return new ToldVersions(
                next,
                new LinkedHashSet<>(Stream.concat(
                                later.stream(), delivered.stream().flatMap(change -> Entry.of(change).stream()))
                        .filter(entry -> entry.sinceMillis >= next.toEpochMilli())
                        .sorted(Comparator.comparingLong(Entry::sinceMillis).reversed())
                        .limit(MAX_ENTRIES)
                        .toList()));
    }
}
