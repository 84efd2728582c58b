package io.keplerfs;

import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes one version of one file.
 *
 * @param bucket name of the bucket
 * @param key name of the file in its bucket
 * @param sizeBytes length of the content
 * @param version id of the write that made this version
 * @param contentType media type that the writer gave, or {@value #DEFAULT_CONTENT_TYPE}
 * @param metadata pairs that the writer gave, with names in lower case
 * @param modifiedAt time of the write in milliseconds, by the clocks of the nodes
 * @param receipt says where the write is durable. Present only in the result of a write. A repeated
 *     {@link PartUpload#complete} has none if the node of the first one has died
 * @param notes what the writer keeps beside the version
 * @param versioned whether it was written while the bucket kept {@link Versions}
 * @param fileId tells a file that has changed from one that has replaced it. A put or a copy makes a new file, whose id is that of its
 *     version. An append, a change of a part or of the notes, and a move within the bucket keep the id. Below format level 7, and after
 *     a restore, each version has its own
 */
public record FileInfo(
        String bucket,
        String key,
        long sizeBytes,
        VersionId version,
        String contentType,
        Map<String, String> metadata,
        Instant modifiedAt,
        Optional<Receipt> receipt,
        Notes notes,
        boolean versioned,
        VersionId fileId) {
    /** The content type of a file that was put without one. */
    public static final String DEFAULT_CONTENT_TYPE = "application/octet-stream";

    public FileInfo {
        metadata = Map.copyOf(metadata);
    }

    /** Describes the first version of a file. */
    public FileInfo(
            String bucket,
            String key,
            long sizeBytes,
            VersionId version,
            String contentType,
            Map<String, String> metadata,
            Instant modifiedAt,
            Optional<Receipt> receipt,
            Notes notes,
            boolean versioned) {
        this(bucket, key, sizeBytes, version, contentType, metadata, modifiedAt, receipt, notes, versioned, version);
    }

    /** The tag of the notes, or the {@link #etag()} if they have none. */
    public String tag() {
        return notes.tag().isEmpty() ? etag() : notes.tag();
    }

    /**
     * The text of the version, for {@link PutOptions#ifMatch(String)}. It changes with every write, even if the bytes
     * are the same.
     */
    public String etag() {
        return version.toString();
    }

    /** Whether the text is the {@link #tag()} or the {@link #etag()}. Conditions on a tag take either. */
    public boolean hasTag(String text) {
        return text.equals(tag()) || text.equals(etag());
    }

    /** Whether the content is stored encrypted. A remote client learns it only with the rights read, write and buckets. */
    public boolean isEncrypted() {
        return notes.pairs().containsKey(S3Notes.ENCRYPTION);
    }

    /** Replaces {@link #notes()}. */
    public FileInfo withNotes(Notes value) {
        return new FileInfo(
                bucket, key, sizeBytes, version, contentType, metadata, modifiedAt, receipt, value, versioned, fileId);
    }

    /** Replaces {@link #receipt()}. Null for none. */
    public FileInfo withReceipt(@Nullable Receipt writeReceipt) {
        return new FileInfo(
                bucket,
                key,
                sizeBytes,
                version,
                contentType,
                metadata,
                modifiedAt,
                Optional.ofNullable(writeReceipt),
                notes,
                versioned,
                fileId);
    }
}
