package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileVersion;
import io.keplerfs.values.VersionId;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/** Records what the writers of one key were told, and checks a listing of its versions against that. */
final class VersionModel {

    /** One put or delete, with all its repetitions. */
    static final class Write {
        final VersionId id;

        /** Empty for a delete. */
        final Optional<byte[]> content;

        final Set<String> notes = new HashSet<>();
        long begun;
        long acknowledged = Long.MAX_VALUE;

        /** It was versioned, and nobody has tried to remove it. */
        boolean mustStay;

        boolean removalTried;

        /** It was refused or removed, or a listing has lacked it after its acknowledgement. */
        boolean mustBeGone;

        Write(VersionId id, Optional<byte[]> content) {
            this.id = id;
            this.content = content;
        }
    }

    private final Map<VersionId, Write> writes = new LinkedHashMap<>();
    private List<VersionId> lastListing = List.of();
    private long events;

    Write begin(VersionId id, Optional<byte[]> content) {
        Write write = new Write(id, content);
        write.begun = ++events;
        writes.put(id, write);
        return write;
    }

    void acknowledge(Write write, boolean versioned) {
        write.acknowledged = ++events;
        write.mustStay = versioned && !write.removalTried;
    }

    Write get(VersionId id) {
        return Objects.requireNonNull(writes.get(id), "nobody has written this version");
    }

    /** Picks an acknowledged write that may still be there. */
    Optional<Write> any(Random random) {
        List<Write> known = writes.values().stream()
                .filter(write -> write.acknowledged <= events && !write.mustBeGone)
                .toList();
        return known.isEmpty() ? Optional.empty() : Optional.of(known.get(random.nextInt(known.size())));
    }

    /** @param listing read while no call was running */
    void check(List<FileVersion> listing) {
        List<VersionId> ids =
                listing.stream().map(version -> version.file().version()).toList();
        assertThat(ids).doesNotHaveDuplicates();
        assertThat(listing).filteredOn(version -> !version.file().versioned()).hasSizeLessThan(2);
        assertThat(ids.stream().filter(lastListing::contains).toList())
                .as("the order of earlier listings")
                .isEqualTo(lastListing.stream().filter(ids::contains).toList());
        for (Write write : writes.values()) {
            boolean listed = ids.contains(write.id);
            assertThat(write.mustStay && !listed).as("%s is lost", write.id).isFalse();
            assertThat(write.mustBeGone && listed).as("%s is back", write.id).isFalse();
            write.mustBeGone |= !listed && write.acknowledged <= events;
        }
        long earliestAcknowledged = Long.MAX_VALUE;
        for (FileVersion version : listing) {
            Write write = get(version.file().version());
            assertThat(write.begun)
                    .as("%s is behind an earlier write", write.id)
                    .isLessThan(earliestAcknowledged);
            assertThat(version.marker()).isEqualTo(write.content.isEmpty());
            assertThat(version.file().notes().pairs().keySet().containsAll(write.notes))
                    .as("%s has its notes", write.id)
                    .isTrue();
            earliestAcknowledged = Math.min(earliestAcknowledged, write.acknowledged);
            write.acknowledged = Math.min(write.acknowledged, ++events);
            write.mustStay = version.file().versioned() && !write.removalTried;
        }
        lastListing = ids;
    }
}
