package io.keplerfs.admin;

import io.keplerfs.text.Description;
import java.util.List;
import java.util.Optional;

/**
 * Contains one page of access keys.
 *
 * @param keys by id. May be empty although more pages follow
 * @param next the {@link io.keplerfs.ListOptions#after()} of the following page. Empty on the last page
 */
public record AccessKeyPage(List<AccessKey> keys, Optional<String> next) {
    public AccessKeyPage {
        keys = List.copyOf(keys);
    }

    @Override
    public String toString() {
        return new Description("AccessKeyPage")
                .with("keys", keys)
                .with("next", next)
                .toString();
    }
}
