package io.keplerfs.files.format;

import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Recognizes what a file system writes for itself: the leases behind its locks and reservations, and the implicit markers that keep a
 * directory when its entries go.
 *
 * <p>A name alone proves nothing. A version must also be empty, and have exactly the description that a file system gives it. With any
 * further metadata, note, tag or hold, it is a file of the user.
 *
 * <p>These keys take no quota, and do not keep a bucket from being deleted, below whichever prefix they lie. Listings
 * and the change feed leave leases out. They show markers, because clients find directories by listing.
 *
 * <p>Any client can write a key of that form. So such a file must be empty, only a limited number of them is free of
 * quota, and a write that turns one into an ordinary file needs quota ({@code QuotaGuard}). {@code DeadLeaseSweep}
 * removes a lease that was not renewed for an hour, and keeps its token.
 */
public final class OwnKeys {
    /** The metadata of a lease. Only the holder may be missing. */
    private static final Map<String, Pattern> LEASE = Map.of(
            "lease-token", Pattern.compile("\\d{1,19}"),
            "lease-ttl-millis", Pattern.compile("15000"),
            "lease-owner", Pattern.compile("creator|writer|process \\d{1,19}"),
            "lease-holder", Pattern.compile("([0-9a-f-]{36})?"));

    /** An encrypted bucket gives even an empty file a data key. A longer note is something else. */
    private static final int MOST_DATA_KEY_CHARS = 1024;

    private OwnKeys() {}

    /** Whether it is a lease, the delete marker of a lease, or an implicit directory marker. */
    public static boolean isOwn(String key, StoredVersion version) {
        Manifest file = version.manifest();
        return version.isMarker()
                ? endsLease(key, file.fencingToken())
                : file.sizeBytes() == 0 && describesOwn(key, file.contentType(), file.metadata(), file.notes());
    }

    public static boolean isOwn(FileInfo file) {
        return file.sizeBytes() == 0 && describesOwn(file.key(), file.contentType(), file.metadata(), file.notes());
    }

    /** Whether an empty file with this description is a lease or an implicit directory marker. */
    public static boolean describesOwn(String key, String contentType, Map<String, String> metadata, Notes notes) {
        if (key.endsWith("/")) {
            return contentType.equals(ReservedKeys.MARKER_TYPE)
                    && metadata.isEmpty()
                    && hasOnly(notes, ReservedKeys.IMPLICIT_MARKER_NOTES);
        }
        return ReservedKeys.hasLeaseName(key)
                && contentType.equals(FileInfo.DEFAULT_CONTENT_TYPE)
                && hasOnly(notes, Map.of())
                && LEASE.keySet().containsAll(metadata.keySet())
                && LEASE.entrySet().stream()
                        .allMatch(field -> field.getValue()
                                .matcher(metadata.getOrDefault(field.getKey(), ""))
                                .matches());
    }

    private static boolean hasOnly(Notes notes, Map<String, String> pairs) {
        return notes.pairs().getOrDefault(S3Notes.ENCRYPTION, "").length() <= MOST_DATA_KEY_CHARS
                && notes.without(S3Notes.ENCRYPTION).equals(new Notes("", pairs, Hold.NONE));
    }

    /** Whether it is a lease, or the delete marker of one. */
    public static boolean isLease(String key, StoredVersion version) {
        return ReservedKeys.hasLeaseName(key) && isOwn(key, version);
    }

    /** Whether the newest change of a register has written or deleted a lease. Reads only the summary. */
    public static boolean isLease(String key, RegisterValue value) {
        return ReservedKeys.hasLeaseName(key)
                && (value.absent()
                        ? endsLease(key, Manifest.tokenOf(value))
                        : isOwn(key, HistoryFormat.listed(value).newest()));
    }

    /** A delete keeps nothing of its file but the fencing token, which each write of a lease has. */
    private static boolean endsLease(String key, OptionalLong token) {
        return ReservedKeys.hasLeaseName(key) && token.stream().anyMatch(ReservedKeys::isLeaseToken);
    }

    /** A listing leaves leases out unless it asks for their directory, as a holder does that removes its old versions. */
    public static boolean hidesLeases(String prefix) {
        return !prefix.contains(ReservedKeys.DIRECTORY);
    }
}
