package io.keplerfs.gateway.s3.encryption;

import com.google.common.base.Splitter;
import io.keplerfs.Notes;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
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
    static WrappedKey of(DataKey key, WrappingKey wrapping) {
        String name = wrapping.kind() == WrappingKey.Kind.CUSTOMER ? "" : wrapping.name();
        return new WrappedKey(wrapping.kind(), name, Base64.getEncoder().encodeToString(key.wrap(wrapping.secret())));
    }

    /** Empty if the object is not encrypted. */
    public static Optional<WrappedKey> in(Notes notes) {
        return ObjectNote.ENCRYPTION
                .in(notes)
                .map(Splitter.on(' ')::splitToList)
                .map(fields -> new WrappedKey(WrappingKey.Kind.valueOf(fields.get(0)), fields.get(1), fields.get(2)));
    }

    Notes addTo(Notes notes) {
        return ObjectNote.ENCRYPTION.set(notes, kind + " " + name + " " + base64);
    }

    public boolean isOfCustomer() {
        return kind == WrappingKey.Kind.CUSTOMER;
    }

    /** Empty if this is the wrong key. */
    Optional<Encryption> unwrap(WrappingKey wrapping) {
        return DataKey.unwrap(Base64.getDecoder().decode(base64), wrapping.secret())
                .map(key -> new Encryption.Aes(wrapping, key));
    }
}
