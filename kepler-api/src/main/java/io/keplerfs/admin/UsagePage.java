package io.keplerfs.admin;

import io.keplerfs.text.Description;
import java.util.List;
import java.util.Optional;

/**
 * Contains the usage of one page of buckets.
 *
 * @param buckets by name
 * @param next the {@link io.keplerfs.ListOptions#after()} of the following page. Empty on the last page
 */
public record UsagePage(List<BucketUsage> buckets, Optional<String> next) {
    public UsagePage {
        buckets = List.copyOf(buckets);
    }

    @Override
    public String toString() {
        return new Description("UsagePage")
                .with("buckets", buckets)
                .with("next", next)
                .toString();
    }
}
