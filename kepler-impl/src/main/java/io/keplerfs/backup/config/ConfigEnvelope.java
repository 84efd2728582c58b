package io.keplerfs.backup.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.InvalidRequestException;
import java.io.IOException;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts a text with a passphrase. The result is Base64 between two marker lines, which survives editors and mail.
 *
 * <pre>
 * u8 format = 1 | int iterations | 16 bytes salt | 12 bytes nonce | AES-256-GCM of the text, with its tag | int CRC-32C of all before
 * </pre>
 *
 * <p>The key is PBKDF2-HMAC-SHA256 of the passphrase. The tag covers the header too. The checksum tells damage from a wrong passphrase.
 *
 * <p>The file has Base64 between the lines {@code -----BEGIN KEPLERFS CONFIGURATION-----} and
 * {@code -----END KEPLERFS CONFIGURATION-----}. A reader ignores whitespace and all text outside these lines. The
 * passphrase is taken in NFC and UTF-8, and a writer uses 600,000 iterations. Each later format keeps the first byte
 * and the checksum.
 */
final class ConfigEnvelope {
    /** Makes each guess of the passphrase take a good part of a second. */
    static final int ITERATIONS = 600_000;

    /** A forged header must not keep the reader busy for hours. */
    private static final int MAX_ITERATIONS = 10_000_000;

    private static final int MIN_PASSPHRASE_CHARACTERS = 16;
    private static final byte FORMAT = 1;
    private static final int SALT_OFFSET = 1 + Integer.BYTES;
    private static final int NONCE_OFFSET = SALT_OFFSET + 16;
    private static final int HEADER_BYTES = NONCE_OFFSET + 12;
    private static final int TAG_BYTES = 16;
    private static final String BEGIN = "-----BEGIN KEPLERFS CONFIGURATION-----";
    private static final String END = "-----END KEPLERFS CONFIGURATION-----";

    /** Opening a file takes many times its size in memory. */
    private static final int HEAP_PER_CHARACTER = 8;

    private ConfigEnvelope() {}

    static String seal(String text, String passphrase, int iterations, RandomGenerator random)
            throws InvalidRequestException {
        if (passphrase.strip().length() < MIN_PASSPHRASE_CHARACTERS) {
            throw new InvalidRequestException("the passphrase needs at least " + MIN_PASSPHRASE_CHARACTERS
                    + " characters, because it protects all access keys");
        }
        byte[] header = new byte[HEADER_BYTES];
        random.nextBytes(header);
        ByteBuffer.wrap(header).put(FORMAT).putInt(iterations);
        byte[] encrypted = crypt(Cipher.ENCRYPT_MODE, header, passphrase, text.getBytes(UTF_8));
        ByteBuffer all = ByteBuffer.allocate(HEADER_BYTES + encrypted.length + Integer.BYTES)
                .put(header)
                .put(encrypted);
        all.putInt(checksum(all.array()));
        return BEGIN + "\n" + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(all.array()) + "\n" + END
                + "\n";
    }

    /** @param passphrases are tried in this order */
    static String open(Reader sealed, List<String> passphrases) throws IOException {
        byte[] all = decode(sealed);
        int end = all.length - Integer.BYTES;
        if (end < HEADER_BYTES + TAG_BYTES || ByteBuffer.wrap(all).getInt(end) != checksum(all)) {
            throw damaged("its checksum does not match");
        } else if (all[0] != FORMAT) {
            throw new InvalidRequestException("the file has format " + Byte.toUnsignedInt(all[0])
                    + ", and this release reads format " + FORMAT + ". Use a later release");
        }
        for (int tried = 1; ; tried++) {
            try {
                return new String(
                        crypt(
                                Cipher.DECRYPT_MODE,
                                Arrays.copyOf(all, HEADER_BYTES),
                                passphrases.get(tried - 1),
                                Arrays.copyOfRange(all, HEADER_BYTES, end)),
                        UTF_8);
            } catch (InvalidRequestException wrong) {
                if (tried == passphrases.size()) {
                    throw wrong;
                }
            }
        }
    }

    /** Keeps only the text between the marker lines in memory, so that a wrong file of any size gets its error. */
    private static byte[] decode(Reader sealed) throws IOException {
        StringBuilder text = new StringBuilder();
        if (readThrough(BEGIN, sealed, text, false).isEmpty()) {
            throw new InvalidRequestException(
                    "the file lacks the line " + BEGIN + ". Name a file that 'kepler config export' has written");
        }
        String body = readThrough(END, sealed, text, true).orElseThrow(() -> damaged("its end is missing"));
        if (readThrough(BEGIN, sealed, text, false).isPresent()) {
            throw new InvalidRequestException("the file has several configurations. Keep one of them");
        }
        try {
            return Base64.getDecoder().decode(body);
        } catch (IllegalArgumentException notBase64) {
            throw damaged("characters were added or lost");
        }
    }

    /**
     * Returns the visible text before a line. Empty if the line is missing.
     *
     * @param text what was read and is not used yet
     * @param keepsAll false if the caller needs only the position
     */
    private static Optional<String> readThrough(String line, Reader in, StringBuilder text, boolean keepsAll)
            throws IOException {
        String marker = line.replace(" ", "");
        char[] chunk = new char[8192];
        int at = text.indexOf(marker);
        while (at < 0) {
            text.delete(0, keepsAll ? 0 : Math.max(0, text.length() - marker.length()));
            int from = text.length() - marker.length();
            int count = in.read(chunk);
            if (count < 0) {
                return Optional.empty();
            } else if (from > Runtime.getRuntime().maxMemory() / HEAP_PER_CHARACTER) {
                throw new InvalidRequestException(
                        "the file is too large for the heap of this process. If it is an export, raise -Xmx");
            }
            for (int i = 0; i < count; i++) {
                if (isVisible(chunk[i])) {
                    // A wider character would double the memory, and is no Base64 either.
                    text.append(chunk[i] > '~' ? '?' : chunk[i]);
                }
            }
            at = text.indexOf(marker, from);
        }
        String before = text.substring(0, at);
        text.delete(0, at + marker.length());
        return Optional.of(before);
    }

    /** UTF-16 has a NUL beside each letter. Its byte order mark, and a no-break space that is no UTF-8, arrive as U+FFFD. */
    private static boolean isVisible(char letter) {
        return letter > ' '
                && letter != 0xFFFD
                && !Character.isSpaceChar(letter)
                && Character.getType(letter) != Character.FORMAT;
    }

    private static int checksum(byte[] all) {
        CRC32C crc = new CRC32C();
        crc.update(all, 0, all.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    private static byte[] crypt(int mode, byte[] header, String passphrase, byte[] input)
            throws InvalidRequestException {
        int iterations = ByteBuffer.wrap(header).getInt(1);
        if (iterations < 1 || iterations > MAX_ITERATIONS) {
            throw damaged("it asks for " + iterations + " iterations");
        }
        // Systems differ in how they spell a letter with an accent.
        char[] letters = Normalizer.normalize(passphrase, Normalizer.Form.NFC).toCharArray();
        try {
            byte[] key = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(
                            letters, Arrays.copyOfRange(header, SALT_OFFSET, NONCE_OFFSET), iterations, 256))
                    .getEncoded();
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            cipher.init(
                    mode,
                    new SecretKeySpec(key, "AES"),
                    new GCMParameterSpec(TAG_BYTES * Byte.SIZE, header, NONCE_OFFSET, HEADER_BYTES - NONCE_OFFSET));
            cipher.updateAAD(header);
            return cipher.doFinal(input);
        } catch (AEADBadTagException otherKey) {
            throw new InvalidRequestException(
                    "the passphrase is wrong, or the file was forged. Give the passphrase of the export", otherKey);
        } catch (GeneralSecurityException notThisJvm) {
            throw new IllegalStateException("this JVM lacks PBKDF2 or AES-256-GCM", notThisJvm);
        }
    }

    static InvalidRequestException damaged(String why) {
        return new InvalidRequestException("the file is damaged: " + why + ". Use another copy of it");
    }
}
