package io.keplerfs;

import io.keplerfs.text.Description;
import java.util.List;
import java.util.Optional;

/**
 * Contains one page of conflicts.
 *
 * @param conflicts in byte order of {@code key/version} of the losers. May be empty although more pages follow
 * @param next the {@link ListOptions#after()} of the following page. Empty on the last page
 */
public record ConflictPage(List<Conflict> conflicts, Optional<String> next) {
    public ConflictPage {
        conflicts = List.copyOf(conflicts);
    }

    @Override
    public String toString() {
        return new Description("ConflictPage")
                .with("conflicts", conflicts)
                .with("next", next)
                .toString();
    }
}
