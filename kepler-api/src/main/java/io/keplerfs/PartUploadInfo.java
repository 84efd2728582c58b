package io.keplerfs;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Describes a {@link PartUpload}.
 *
 * @param key key of the file
 * @param id id of the upload
 * @param state how far it is
 * @param layout sizes of the file and its parts. Empty if the parts may have any size
 * @param contentType media type that the file gets
 * @param metadata pairs that the file gets
 * @param expiresAt when the cluster forgets the upload, unless another part arrives. Empty for an upload
 *     {@linkplain PutOptions#withoutExpiry() without expiry}
 * @param begunAt when the upload began
 * @param notes notes that the file gets, unless its completion has others
 */
public record PartUploadInfo(
        String key,
        String id,
        State state,
        Optional<PartLayout> layout,
        String contentType,
        Map<String, String> metadata,
        Optional<Instant> expiresAt,
        Instant begunAt,
        Notes notes) {
    public PartUploadInfo {
        metadata = Map.copyOf(metadata);
    }

    /** How far an upload is. */
    public enum State {
        /** It takes parts. */
        OPEN,
        /** A node commits the file. The upload is open again if that fails. */
        COMPLETING,
        /** The file was written. */
        DONE
    }
}
