package io.keplerfs;

import io.keplerfs.text.Description;
import java.util.List;
import java.util.Optional;

/**
 * Contains one page of a listing.
 *
 * @param files in byte order of their keys in UTF-8
 * @param commonPrefixes in the same order. Empty without a {@link ListOptions#delimiter()}
 * @param next the {@link ListOptions#after()} of the following page. Empty on the last page
 */
public record ListPage(List<FileInfo> files, List<String> commonPrefixes, Optional<String> next) {
    public ListPage {
        files = List.copyOf(files);
        commonPrefixes = List.copyOf(commonPrefixes);
    }

    @Override
    public String toString() {
        return new Description("ListPage")
                .with("files", files)
                .with("commonPrefixes", commonPrefixes)
                .with("next", next)
                .toString();
    }
}
