package io.keplerfs.backup.site;

import io.keplerfs.base.rules.MirrorBookkeeping;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Names the files at a site. A copy has the key of its file. Only a file below {@code .kepler/} moves to {@code .kepler/files/}, so
 * that it cannot replace the claim. The copies keep the order of their files.
 */
public final class SiteKeys {
    public static final String CLAIM = MirrorBookkeeping.CLAIM;

    public static final String RESERVED = ".kepler/";
    public static final String CATALOG = MirrorBookkeeping.CATALOG;
    public static final String LEASES = MirrorBookkeeping.LEASES;

    /** Has a folder for each further site, see {@link SitePlace}. */
    public static final String BUCKETS = RESERVED + "buckets/";

    private static final String MOVED = RESERVED + "files/";

    private SiteKeys() {}

    public static String ofCopy(String key) {
        return key.startsWith(RESERVED) ? MOVED + key.substring(RESERVED.length()) : key;
    }

    /** Whether a listing below this prefix shows the object. What belongs to the cluster or to another site shows only on request. */
    public static boolean isListed(String siteKey, String prefix) {
        return !isOfCluster(siteKey) || isOfCluster(prefix);
    }

    private static boolean isOfCluster(String siteKey) {
        return siteKey.equals(CATALOG) || siteKey.startsWith(LEASES) || siteKey.startsWith(BUCKETS);
    }

    /**
     * Lets a listing jump over a folder that has no copies, and may have any number of objects or versions.
     *
     * @param reached the key at the end of a page
     * @param prefix of the listing
     * @return the key after which the listing goes on. Empty if it must not jump
     */
    public static Optional<String> endOfSkipped(String reached, String prefix) {
        return Stream.of(BUCKETS, MirrorBookkeeping.INDEX, LEASES)
                .filter(folder -> reached.startsWith(folder) && !prefix.startsWith(folder))
                .map(folder -> folder.substring(0, folder.length() - 1) + (char) ('/' + 1))
                .findAny();
    }

    /** The names that the claim or the catalog of a backup around this folder would have in the bucket. */
    public static List<String> ofEnclosingBackups(String folder) {
        int place = folder.indexOf(BUCKETS);
        String prefix = place < 0 ? folder : folder.substring(0, place);
        List<String> names = new ArrayList<>();
        for (int end = 0; end < prefix.length(); end = prefix.indexOf('/', end) + 1) {
            names.add(prefix.substring(0, end) + CLAIM);
            names.add(prefix.substring(0, end) + CATALOG);
        }
        return names;
    }

    /** The key in the source. Empty for the claim, and for the site's own objects. */
    public static Optional<String> ofFile(String siteKey) {
        if (siteKey.startsWith(MOVED)) {
            return Optional.of(RESERVED + siteKey.substring(MOVED.length()));
        }
        return siteKey.startsWith(RESERVED) ? Optional.empty() : Optional.of(siteKey);
    }
}
