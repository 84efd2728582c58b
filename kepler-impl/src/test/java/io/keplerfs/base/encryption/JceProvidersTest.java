package io.keplerfs.base.encryption;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.keplerfs.PartInfo;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.Security;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every provider must store the same bytes. The expected ones come from single blocks of the JDK's AES, as the format defines them. */
@Isolated("changes the providers of the JVM")
class JceProvidersTest {
    private static final Provider BOUNCY_CASTLE = new BouncyCastleProvider();
    private static final DataKey KEY = new DataKey(random(DataKey.BYTES));

    private static void putFirst(String provider) throws GeneralSecurityException {
        // Guava keeps the first SHA-256 that it gets, also for later tests.
        assertThat(Hashing.sha256().bits()).isEqualTo(256);
        if (provider.equals(BOUNCY_CASTLE.getName())) {
            Security.insertProviderAt(BOUNCY_CASTLE, 1);
        }
        assertThat(Cipher.getInstance("AES/CTR/NoPadding").getProvider().getName())
                .isEqualTo(provider);
    }

    @AfterEach
    void removeTheProvider() {
        Security.removeProvider(BOUNCY_CASTLE.getName());
    }

    private static byte[] random(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    private static byte[] encrypted(byte[] plain, String salt) throws GeneralSecurityException {
        Cipher aes = Cipher.getInstance("AES/ECB/NoPadding", "SunJCE");
        aes.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(KEY.derive("content " + salt), "AES"));
        byte[] result = plain.clone();
        for (int start = 0; start < plain.length; start += 16) {
            byte[] pad =
                    aes.doFinal(ByteBuffer.allocate(16).putLong(8, start / 16).array());
            for (int at = start; at < Math.min(start + 16, plain.length); at++) {
                result[at] ^= pad[at - start];
            }
        }
        return result;
    }

    private static PartInfo part(int number, int size, String salt) {
        return new PartInfo(number, size, SaltedTag.of("tag", salt).toString(), Optional.empty(), Instant.EPOCH);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SunJCE", "BC"})
    void everyRangeOfAFileInPartsIsRead(String provider) throws Exception {
        putFirst(provider);
        byte[] plain = random(90);
        List<PartInfo> parts = List.of(part(1, 37, "a"), part(2, 0, "b"), part(3, 3, "c"), part(4, 50, "d"));
        byte[] stored = Bytes.concat(
                encrypted(Arrays.copyOf(plain, 37), "a"),
                encrypted(Arrays.copyOfRange(plain, 37, 40), "c"),
                encrypted(Arrays.copyOfRange(plain, 40, 90), "d"));

        for (int from = 0; from <= plain.length; from++) {
            for (int to = from; to <= plain.length; to++) {
                assertThat(Keystream.of(KEY, parts, from, to - from).apply(Arrays.copyOfRange(stored, from, to)))
                        .as("bytes %d to %d", from, to)
                        .isEqualTo(Arrays.copyOfRange(plain, from, to));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SunJCE", "BC"})
    void everyStepEncryptsInPlace(String provider) throws Exception {
        putFirst(provider);
        byte[] plain = random(200);
        byte[] expected = encrypted(plain, "");

        for (int step = 1; step <= plain.length; step++) {
            byte[] bytes = plain.clone();
            Keystream keystream = Keystream.of(KEY, "");
            for (int at = 0; at < bytes.length; at += step) {
                keystream.apply(bytes, at, Math.min(step, bytes.length - at), bytes, at);
            }
            assertThat(bytes).as("steps of %d", step).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SunJCE", "BC"})
    void aStreamOfSeveralSlicesBeginsAnywhereInABlock(String provider) throws Exception {
        putFirst(provider);
        byte[] plain = random(3 * CounterMode.SLICE_BYTES + 5);
        byte[] stored = encrypted(plain, "");

        for (int offset = 0; offset <= 33; offset++) {
            InputStream in = Keystream.of(KEY, "").apply(new ByteArrayInputStream(stored));
            in.skipNBytes(offset);
            byte[] read = new byte[plain.length - offset];
            assertThat(in.read(read)).isEqualTo(read.length);
            assertThat(Arrays.mismatch(read, Arrays.copyOfRange(plain, offset, plain.length)))
                    .as("from %d", offset)
                    .isEqualTo(-1);
        }
    }

    /** The vectors are those of RFC 3394, section 4.6. */
    @ParameterizedTest
    @ValueSource(strings = {"SunJCE", "BC"})
    void aDataKeyIsWrappedAsTheStandardSaysAndOnlyItsKeyUnwrapsIt(String provider) throws Exception {
        putFirst(provider);
        HexFormat hex = HexFormat.of();
        SecretKey wrapping = new SecretKeySpec(
                hex.parseHex("000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"), "AES");
        DataKey key = new DataKey(hex.parseHex("00112233445566778899aabbccddeeff000102030405060708090a0b0c0d0e0f"));
        byte[] wrapped =
                hex.parseHex("28c9f404c4b810f4cbccb35cfb87f8263f5786e2d80ed326cbc7f0e71a99f43bfb988b9b7a02dd21");

        assertThat(key.wrap(wrapping)).isEqualTo(wrapped);
        assertThat(DataKey.unwrap(wrapped, wrapping).orElseThrow().derive("use"))
                .isEqualTo(key.derive("use"));
        assertThat(DataKey.unwrap(wrapped, new SecretKeySpec(random(32), "AES")))
                .isEmpty();
    }
}
