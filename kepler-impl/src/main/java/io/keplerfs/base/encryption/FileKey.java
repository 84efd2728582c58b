package io.keplerfs.base.encryption;

import io.keplerfs.Notes;

/** The data key of one file in the clear, and the key that wraps it. */
public record FileKey(WrappingKey wrapping, DataKey key) {
    /** Adds the wrapped key. */
    public Notes addTo(Notes notes) {
        return WrappedKey.of(key, wrapping).addTo(notes);
    }
}
