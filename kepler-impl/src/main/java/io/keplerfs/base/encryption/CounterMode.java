package io.keplerfs.base.encryption;

import static com.google.common.base.Preconditions.checkState;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;

/**
 * Applies AES-CTR under one key to any range of a content. For one thread at a time.
 *
 * <p>A provider may hold back the output of {@link Cipher#update} until {@link Cipher#doFinal}. So each slice is an operation of its own,
 * which begins at a block and ends with {@code doFinal}.
 */
final class CounterMode {
    /** The JVM compiles its AES instructions in after some thousand calls, and copies the input of a call that works in place. */
    static final int SLICE_BYTES = 8 << 10;

    private static final int BLOCK_BYTES = 16;

    private final SecretKey key;
    private final Cipher cipher;

    CounterMode(SecretKey key) {
        this.key = key;
        try {
            this.cipher = Cipher.getInstance("AES/CTR/NoPadding");
        } catch (GeneralSecurityException missing) {
            throw DataKey.noAes(missing);
        }
    }

    /**
     * Encrypts or decrypts. Source and target may be the same range.
     *
     * @param offset of the first byte within the content
     */
    void apply(long offset, byte[] source, int from, int length, byte[] target, int to) {
        int skipped = (int) (offset % BLOCK_BYTES);
        int done = skipped == 0 ? 0 : Math.min(length, BLOCK_BYTES - skipped);
        if (done > 0) {
            byte[] block = new byte[BLOCK_BYTES];
            System.arraycopy(source, from, block, skipped, done);
            applyFromBlock(offset / BLOCK_BYTES, block, 0, BLOCK_BYTES, block, 0);
            System.arraycopy(block, skipped, target, to, done);
        }
        while (done < length) {
            int count = Math.min(length - done, SLICE_BYTES);
            applyFromBlock((offset + done) / BLOCK_BYTES, source, from + done, count, target, to + done);
            done += count;
        }
    }

    private void applyFromBlock(long block, byte[] source, int from, int length, byte[] target, int to) {
        byte[] counter =
                ByteBuffer.allocate(BLOCK_BYTES).putLong(Long.BYTES, block).array();
        try {
            cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(counter));
            int written = cipher.doFinal(source, from, length, target, to);
            checkState(written == length, "the AES-CTR of %s changes the length of its input", cipher.getProvider());
        } catch (GeneralSecurityException unfit) {
            throw DataKey.noAes(unfit);
        }
    }
}
