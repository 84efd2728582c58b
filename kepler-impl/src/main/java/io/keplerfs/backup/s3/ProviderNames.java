package io.keplerfs.backup.s3;

import io.keplerfs.backup.site.Site;
import java.io.IOException;
import java.text.Normalizer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Knows the keys that only some providers mishandle. Backups at other servers have them under their own names, so they cannot be among
 * the {@linkplain EscapedNames#isUnsafe unsafe} ones. Thread-safe.
 *
 * <ul>
 *   <li>Cloudflare R2 takes all Unicode spellings of a name for one object, so two files would overwrite each other's copies.
 *   <li>Google Cloud Storage refuses the names of ACME challenges.
 * </ul>
 */
final class ProviderNames {
    private static final String PROBE = Site.OWN_PREFIX + "unicode-\u00e9";

    private final S3Sender sender;
    private final SiteListing listing;
    private volatile @Nullable Boolean normalizes;

    ProviderNames(S3Sender sender, SiteListing listing) {
        this.sender = sender;
        this.listing = listing;
    }

    /** Whether a new object needs an escaped name. */
    boolean needsEscape(String key) throws IOException {
        return EscapedNames.isUnsafe(key, sender.folder())
                || key.startsWith(".well-known/acme-challenge/")
                || (!isNormalized(key) && normalizes());
    }

    /** Whether the object that the server has found under this key belongs to another spelling. */
    boolean isOfOtherKey(String key) throws IOException {
        return !isNormalized(key) && !listing.hasExactly(key);
    }

    private static boolean isNormalized(String key) {
        return Normalizer.isNormalized(key, Normalizer.Form.NFC);
    }

    /** Asks for an empty object under its other spelling. An escaped name is safe, also if the server refuses the probe. */
    private synchronized boolean normalizes() throws IOException {
        if (normalizes == null) {
            try {
                if (!exists(PROBE)) {
                    sender.headers(SiteRequest.of("PUT", PROBE)
                            .withHeaders(sender.storageHeaders(false))
                            .withBody(new byte[0]));
                }
                normalizes = exists(Normalizer.normalize(PROBE, Normalizer.Form.NFD));
            } catch (ErrorAnswer refused) {
                return true;
            }
        }
        return normalizes;
    }

    private boolean exists(String name) throws IOException {
        return ObjectHead.of(sender, name, Optional.empty()).status() / 100 == 2;
    }
}
