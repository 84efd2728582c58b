package io.keplerfs.follow.mirror;

import io.keplerfs.base.rules.MirrorBookkeeping;
import java.util.Optional;

/**
 * Names the files at a site. A copy has the key of its file. Only a file below {@code .kepler/} moves to {@code .kepler/files/}, so
 * that it cannot replace the claim. The copies keep the order of their files.
 */
public final class SiteKeys {
    public static final String CLAIM = MirrorBookkeeping.CLAIM;

    public static final String RESERVED = ".kepler/";
    private static final String MOVED = RESERVED + "files/";

    private SiteKeys() {}

    public static String ofCopy(String key) {
        return key.startsWith(RESERVED) ? MOVED + key.substring(RESERVED.length()) : key;
    }

    /** The key in the source. Empty for the claim, and for the site's own objects. */
    public static Optional<String> ofFile(String siteKey) {
        if (siteKey.startsWith(MOVED)) {
            return Optional.of(RESERVED + siteKey.substring(MOVED.length()));
        }
        return siteKey.startsWith(RESERVED) ? Optional.empty() : Optional.of(siteKey);
    }
}
