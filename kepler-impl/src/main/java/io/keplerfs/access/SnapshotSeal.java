package io.keplerfs.access;

import com.google.common.hash.HashFunction;
import com.google.common.primitives.Bytes;
import io.keplerfs.base.wire.WireWriter;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Turns a {@linkplain SavedSnapshots saved snapshot} into a handle that only one caller can use, for one file, on any node. Immutable.
 *
 * <p>The handle is encrypted, because a manifest has notes that its reader may not see. As in SIV mode (RFC 5297), the cipher depends on
 * the MAC of the plain text, so no random nonce is needed.
 *
 * <pre>
 * handle = base64url( tag | AES-CTR(key, zero IV, saved) )
 * tag    = HMAC-SHA256( u8 1, text caller, text bucket, text key, bytes saved )
 * key    = HMAC-SHA256( u8 2, tag )
 * </pre>
 *
 * <p>The chunks of a replaced version stay for a day, so a remote reader needs only this handle to go on. A table of
 * open readers would need a limit and renewals, and would be lost with its node. A handle needs no time limit, because
 * it gives only bytes that its access key could have downloaded. The price is that each request for a replaced version
 * sends the handle, which has about 11 KB for each GB of the file, and rarely more than 44 KB.
 */
public final class SnapshotSeal {
    private static final int TAG_BYTES = 32;
    private static final int IV_BYTES = 16;
    private static final int FOR_TAG = 1;
    private static final int FOR_KEY = 2;

    private final List<HashFunction> hmacs;
    private final String caller;
    private final String bucket;
    private final String key;

    /** @param hmacs one for each cluster secret. The first one seals */
    SnapshotSeal(List<HashFunction> hmacs, String caller, String bucket, String key) {
        this.hmacs = hmacs;
        this.caller = caller;
        this.bucket = bucket;
        this.key = key;
    }

    /** Empty if the node has not joined a cluster. */
    public Optional<String> seal(byte[] saved) {
        return hmacs.stream().findFirst().map(hmac -> {
            byte[] tag = tagOf(hmac, saved);
            return Base64.getUrlEncoder().withoutPadding().encodeToString(Bytes.concat(tag, crypt(hmac, tag, saved)));
        });
    }

    /** Empty if the handle was changed, or was made for another caller or file, or with a secret that this node lacks. */
    public Optional<byte[]> open(String handle) {
        byte[] bytes;
        try {
            bytes = Base64.getUrlDecoder().decode(handle);
        } catch (IllegalArgumentException notBase64) {
            return Optional.empty();
        }
        if (bytes.length <= TAG_BYTES) {
            return Optional.empty();
        }
        byte[] tag = Arrays.copyOf(bytes, TAG_BYTES);
        byte[] sealed = Arrays.copyOfRange(bytes, TAG_BYTES, bytes.length);
        for (HashFunction hmac : hmacs) {
            byte[] saved = crypt(hmac, tag, sealed);
            if (MessageDigest.isEqual(tag, tagOf(hmac, saved))) {
                return Optional.of(saved);
            }
        }
        return Optional.empty();
    }

    private byte[] tagOf(HashFunction hmac, byte[] saved) {
        WireWriter signed =
                new WireWriter().u8(FOR_TAG).text(caller).text(bucket).text(key);
        return hmac.hashBytes(signed.bytes(saved).toBytes()).asBytes();
    }

    /** Encrypts or decrypts. */
    private static byte[] crypt(HashFunction hmac, byte[] tag, byte[] bytes) {
        byte[] aesKey =
                hmac.hashBytes(new WireWriter().u8(FOR_KEY).raw(tag).toBytes()).asBytes();
        try {
            Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
            cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(aesKey, "AES"), new IvParameterSpec(new byte[IV_BYTES]));
            return cipher.doFinal(bytes);
        } catch (GeneralSecurityException notThisJvm) {
            throw new IllegalStateException("this JVM has no AES-256 in counter mode", notThisJvm);
        }
    }
}
