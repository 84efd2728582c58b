package io.keplerfs.backup.cluster;

import java.util.Optional;
import java.util.UUID;
import java.util.random.RandomGenerator;

/**
 * Tells one backup from all others, also from those of clusters with the same secret and name.
 *
 * @param id random, and chosen when the backup gets its first catalog
 * @param generation 1 at first. Each adoption by another cluster raises it
 */
public record Lineage(UUID id, long generation) {
    static Lineage begin(RandomGenerator random) {
        return new Lineage(new UUID(random.nextLong(), random.nextLong()), 1);
    }

    /** Reads what {@link #toString} has written. Empty for any other text. */
    public static Optional<Lineage> parse(String text) {
        int slash = text.indexOf('/');
        try {
            return Optional.of(new Lineage(
                    UUID.fromString(text.substring(0, Math.max(0, slash))), Long.parseLong(text.substring(slash + 1))));
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    Lineage next() {
        return new Lineage(id, generation + 1);
    }

    /** Whether this is the same backup as the other one, at the same or a later generation. */
    public boolean continues(Lineage other) {
        return id.equals(other.id) && generation >= other.generation;
    }

    /** Discovery stores this text. */
    @Override
    public String toString() {
        return id + "/" + generation;
    }
}
