package io.keplerfs.base.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.Notes;
import io.keplerfs.inner.KeyCheck;
import java.security.MessageDigest;

/**
 * The MAC of the copy of an encrypted file: HMAC-SHA256 of the digest of the copy, under a key that is derived from the data key.
 * A restore has no keys, so it asks a node with a {@link KeyCheck}.
 */
public final class CopyMac {
    private CopyMac() {}

    /** Whether only nodes can unwrap the data key in these notes. Without a key file, everybody can. */
    public static boolean isPossible(Notes notes) {
        return WrappedKey.in(notes).filter(key -> !key.name().isEmpty()).isPresent();
    }

    /** Returns 16 hexadecimal digits. The origin of a copy has no room for more that earlier releases would accept. */
    public static String of(DataKey key, String digest) {
        return Hashing.hmacSha256(key.derive("mac of a copy"))
                .hashString(digest, UTF_8)
                .toString()
                .substring(0, CopyNotes.HALF);
    }

    /** Checks a seal with the data key that these notes wrap. */
    public static KeyCheck.Mac check(KeyCheck.Seal seal, Notes notes, DataKey key) {
        boolean matches = MessageDigest.isEqual(
                of(key, seal.digest()).getBytes(UTF_8), seal.mac().getBytes(UTF_8));
        return matches && isPossible(notes) ? KeyCheck.Mac.VALID : KeyCheck.Mac.INVALID;
    }
}
