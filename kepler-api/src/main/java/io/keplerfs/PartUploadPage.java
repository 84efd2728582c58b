package io.keplerfs;

import io.keplerfs.text.Description;
import java.util.List;
import java.util.Optional;

/**
 * One page of unfinished uploads.
 *
 * @param uploads ordered by key, and those of one key from the oldest to the newest. May be empty although more pages follow
 * @param next the value for {@link ListOptions#withAfter} that gives the next page. Empty on the last page
 */
public record PartUploadPage(List<PartUploadInfo> uploads, Optional<String> next) {
    public PartUploadPage {
        uploads = List.copyOf(uploads);
    }

    @Override
    public String toString() {
        return new Description("PartUploadPage")
                .with("uploads", uploads)
                .with("next", next)
                .toString();
    }
}
