package io.keplerfs.values;

import java.io.File;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Makes, derives and reads secrets. Nodes and clients share these rules. */
public final class Secrets {
    /** 160 bits, which are 32 characters. */
    private static final int BYTES = 20;

    private static final int STRONG_CHARACTERS = 20;
    private static final int STRONG_DIFFERENT_CHARACTERS = 6;
    private static final String BASE32 = "abcdefghijklmnopqrstuvwxyz234567";
    private static final String HMAC = "HmacSHA256";

    private Secrets() {}

    /** Returns 160 bits of this source as 32 characters of {@code a-z 2-7}. Pass a {@link java.security.SecureRandom}. */
    public static String random(RandomGenerator random) {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        return base32(bytes);
    }

    /** Derives 32 characters for one purpose with HKDF-SHA256 (RFC 5869, no salt). They do not reveal a strong secret. */
    public static String derive(String secret, String purpose) {
        byte[] extracted = hmac(new byte[32], secret);
        return base32(Arrays.copyOf(hmac(extracted, purpose + (char) 1), BYTES));
    }

    /** Says why a cluster secret is easy to guess. Empty if nothing shows that. */
    public static Optional<String> weakness(String secret) {
        if (secret.contains(File.separator) && new File(secret).isFile()) {
            return Optional.of("it is the path of a file, which belongs into CLUSTER_SECRET_FILE");
        } else if (secret.length() < STRONG_CHARACTERS) {
            return Optional.of("it has " + secret.length() + " characters, and needs at least " + STRONG_CHARACTERS);
        }
        boolean repeats = secret.chars().distinct().count() < STRONG_DIFFERENT_CHARACTERS
                || (secret + secret).indexOf(secret, 1) < STRONG_CHARACTERS;
        return repeats ? Optional.of("it repeats a few characters") : Optional.empty();
    }

    /**
     * Returns the variable {@code name}, or the content of the file that the variable {@code name_FILE} names. Several lines
     * are joined with commas. Empty if neither variable is set.
     *
     * @throws IllegalArgumentException if both are set, or if the file is unreadable, empty or open to other users
     */
    public static String read(Map<String, String> variables, String name) {
        String value = variables.getOrDefault(name, "");
        String file = variables.getOrDefault(name + "_FILE", "");
        if (file.isEmpty()) {
            return value;
        } else if (!value.isEmpty()) {
            throw new IllegalArgumentException(name + " and " + name + "_FILE are both set. Set one of them");
        }
        if (!new File(file).exists()) {
            // The value may be the secret itself, so the message does not repeat it.
            throw new IllegalArgumentException(
                    name + "_FILE names no file that this user can find. It takes a path, and " + name
                            + " takes the value itself");
        }
        String setting = name + "_FILE=" + file + ": ";
        try {
            Path path = Path.of(file);
            String content = Files.readString(path)
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .collect(Collectors.joining(","));
            if (isOpenToOthers(path)) {
                throw new IllegalArgumentException(setting + "other users have access to this file. Run: chmod 600 "
                        + file + ". A mounted secret of root may also have the mode 440");
            } else if (content.isEmpty()) {
                throw new IllegalArgumentException(setting + "the file is empty");
            }
            return content;

        } catch (IOException unreadable) {
            throw new IllegalArgumentException(
                    setting + "user " + System.getProperty("user.name") + " cannot read this file as text ("
                            + unreadable + ")",
                    unreadable);
        }
    }

    /** Root may let a group read, because Kubernetes and systemd hand a secret to another user in that way. PostgreSQL has the same rule. */
    private static boolean isOpenToOthers(Path file) throws IOException {
        if (!file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return false;
        }
        String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
        boolean ofRoot = Files.getAttribute(file, "unix:uid").equals(0);
        return !(mode.endsWith("------") || (ofRoot && mode.endsWith("r-----")));
    }

    private static String base32(byte[] bytes) {
        BigInteger bits = new BigInteger(1, bytes);
        StringBuilder text = new StringBuilder();
        for (int shift = bytes.length * 8 - 5; shift >= 0; shift -= 5) {
            text.append(BASE32.charAt(bits.shiftRight(shift).intValue() & 31));
        }
        return text.toString();
    }

    private static byte[] hmac(byte[] key, String message) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            return mac.doFinal(message.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException notThisJvm) {
            throw new IllegalStateException("this JVM has no " + HMAC, notThisJvm);
        }
    }
}
