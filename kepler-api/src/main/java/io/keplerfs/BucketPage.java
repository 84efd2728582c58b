package io.keplerfs;

import io.keplerfs.text.Description;
import java.util.List;
import java.util.Optional;

/**
 * Contains one page of buckets.
 *
 * @param buckets by name
 * @param next the {@link ListOptions#after()} of the following page. Empty on the last page
 */
public record BucketPage(List<BucketInfo> buckets, Optional<String> next) {
    public BucketPage {
        buckets = List.copyOf(buckets);
    }

    @Override
    public String toString() {
        return new Description("BucketPage")
                .with("buckets", buckets)
                .with("next", next)
                .toString();
    }
}
