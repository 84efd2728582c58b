package io.keplerfs.backup.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares the listings of a bucket and of its site by name and size. It holds one page of each. */
public record ListingComparison(Bucket source, Site site, boolean deletes, boolean namesAllFiles) {
    /** Lists the keys above this one, or all for an empty text. */
    public static ListOptions after(String key) {
        return after("", key);
    }

    public static ListOptions after(String prefix, String key) {
        return key.isEmpty()
                ? ListOptions.prefix(prefix)
                : ListOptions.prefix(prefix).withAfter(key);
    }

    /**
     * Compares the keys up to the end of the page that ends first. A key that it names may be in order, because the two pages are of
     * different moments.
     *
     * @param position a key at the site, up to which all is compared. Empty text at the beginning
     * @return the next position. Empty at the end
     */
    Optional<String> step(String position, Consumer<String> differing) throws IOException {
        Site.Page copies = site.listAfter(position);
        while (copies.files().isEmpty() && copies.next().isPresent()) {
            copies = site.list(copies.next());
        }
        ListPage files = source.listPage(after(SiteKeys.ofFile(position).orElseGet(() -> before(position))));

        Map<String, Long> sizes = new TreeMap<>(RegisterKey::compareKeys);
        copies.files().forEach(copy -> sizes.put(copy.key(), copy.sizeBytes()));
        Optional<String> endOfCopies =
                copies.next().flatMap(more -> sizes.keySet().stream().max(RegisterKey::compareKeys));
        Optional<String> end = Stream.concat(endOfCopies.stream(), files.next().map(SiteKeys::ofCopy).stream())
                // Some servers list in the order of their directories. The position must rise all the same.
                .filter(key -> RegisterKey.compareKeys(key, position) > 0)
                .min(RegisterKey::compareKeys);
        Predicate<String> isInStep = key -> RegisterKey.compareKeys(key, position) > 0
                && (end.isEmpty() || RegisterKey.compareKeys(key, end.get()) <= 0);

        for (FileInfo file : files.files()) {
            String key = SiteKeys.ofCopy(file.key());
            if ((!Objects.equals(sizes.remove(key), file.sizeBytes()) || namesAllFiles) && isInStep.test(key)) {
                differing.accept(file.key());
            }
        }
        if (deletes) {
            sizes.keySet().stream()
                    .filter(isInStep)
                    .flatMap(key -> SiteKeys.ofFile(key).stream())
                    .forEach(differing);
        }
        for (String name : sizes.keySet()) {
            // Only a delivery finds out whether the older versions of a key are in order.
            if (isInStep.test(name)) {
                OlderVersions.keyOfList(site, name).ifPresent(differing);
            }
        }
        return end;
    }

    /** For a position among the site's own objects: the key in the source after which the files above that position begin. */
    private static String before(String position) {
        String lastCodePoint = Character.toString(Character.MAX_CODE_POINT);
        boolean isPastFiles = RegisterKey.compareKeys(position, SiteKeys.ofCopy(".kepler/")) > 0;
        return (isPastFiles ? ".kepler/" : ".kepler.") + lastCodePoint.repeat(256);
    }
}
