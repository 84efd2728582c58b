package io.keplerfs.base.encryption;

import com.google.common.base.Splitter;
import io.keplerfs.Notes;
import io.keplerfs.text.S3Notes;
import java.util.Base64;
import java.util.Optional;

/**
 * A {@link DataKey} as the notes of its object keep it.
 *
 * <pre>
 * kind " " name " " base64 of the 40 wrapped bytes
 * </pre>
 *
 * @param name in the key file. Empty for a key of the client, and for SSE-S3 without a key file
 */
public record WrappedKey(WrappingKey.Kind kind, String name, String base64) {
    public static WrappedKey of(DataKey key, WrappingKey wrapping) {
        String name = wrapping.kind() == WrappingKey.Kind.CUSTOMER ? "" : wrapping.name();
        return new WrappedKey(wrapping.kind(), name, Base64.getEncoder().encodeToString(key.wrap(wrapping.secret())));
    }

    /** Empty if the object is not encrypted. */
    public static Optional<WrappedKey> in(Notes notes) {
        return Optional.ofNullable(notes.pairs().get(S3Notes.ENCRYPTION))
                .map(Splitter.on(' ')::splitToList)
                .map(fields -> new WrappedKey(WrappingKey.Kind.valueOf(fields.get(0)), fields.get(1), fields.get(2)));
    }

    public Notes addTo(Notes notes) {
        return notes.with(S3Notes.ENCRYPTION, kind + " " + name + " " + base64);
    }

    public boolean isOfCustomer() {
        return kind == WrappingKey.Kind.CUSTOMER;
    }

    /** Empty if this is the wrong key. */
    public Optional<FileKey> unwrap(WrappingKey wrapping) {
        return DataKey.unwrap(Base64.getDecoder().decode(base64), wrapping.secret())
                .map(key -> new FileKey(wrapping, key));
    }
}
