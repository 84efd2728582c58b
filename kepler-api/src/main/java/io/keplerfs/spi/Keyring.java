package io.keplerfs.spi;

import io.keplerfs.values.Secrets;
import io.keplerfs.work.Hashes;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The cluster secrets that a node knows. The first one is the primary: the node seals its packets and proves its membership
 * with it. The node accepts packets and proofs with any of them. Two nodes understand each other if each knows the other's
 * primary, so secrets can be changed one node at a time.
 *
 * @param secrets the secrets, the primary first. If empty, nothing is sealed, and nodes with a secret are refused
 */
public record Keyring(List<String> secrets) {
    /** One in use, the next one, and some old ones. Each costs a try for every unknown caller. */
    public static final int MAX_SECRETS = 8;

    /** No cluster has a shorter secret. New secrets must be longer, see {@link #weakness}. */
    public static final int MIN_SECRET_CHARACTERS = 12;

    /** No secret at all. */
    public static final Keyring NONE = new Keyring(List.of());

    private static final int FINGERPRINT_BYTES = 4;
    private static final byte[] PURPOSE = "keplerfs key fingerprint:".getBytes(StandardCharsets.US_ASCII);

    /** @throws IllegalArgumentException for too many secrets, an empty one, or two with one fingerprint */
    public Keyring {
        secrets = List.copyOf(secrets);
        if (secrets.size() > MAX_SECRETS) {
            throw new IllegalArgumentException(secrets.size() + " cluster secrets, at most " + MAX_SECRETS
                    + " are allowed: remove those that no node uses any more");
        }
        if (secrets.contains("")) {
            throw new IllegalArgumentException("a cluster secret is empty");
        }
        if (secrets.stream().map(Keyring::fingerprint).distinct().count() < secrets.size()) {
            throw new IllegalArgumentException("two cluster secrets are equal, or have the same fingerprint");
        }
    }

    /** A ring with one secret, or {@link #NONE} if it is empty. */
    public static Keyring of(String secret) {
        return secret.isEmpty() ? NONE : new Keyring(List.of(secret));
    }

    /**
     * Names a secret without revealing it: eight hexadecimal digits, the same on every node. They also travel unencrypted with
     * every sealed packet. They do not protect a secret that can be guessed.
     */
    public static String fingerprint(String secret) {
        MessageDigest hash = Hashes.sha256();
        hash.update(PURPOSE);
        byte[] hashed = hash.digest(secret.getBytes(StandardCharsets.UTF_8));
        String digits = HexFormat.of().formatHex(hashed, 0, FINGERPRINT_BYTES);
        // In a packet zero means "not sealed".
        return digits.equals("00000000") ? "00000001" : digits;
    }

    /** Names a secret that is easy to guess, and says what to do. Empty if there is none. */
    public Optional<String> weakness() {
        return secrets.stream()
                .flatMap(secret -> Secrets.weakness(secret)
                        .map(why -> "cluster secret " + fingerprint(secret) + " is weak: " + why
                                + ". 'openssl rand -hex 20' prints a strong one")
                        .stream())
                .findFirst();
    }

    /** True if there is no secret. */
    public boolean isEmpty() {
        return secrets.isEmpty();
    }

    /** The secret to seal with, empty if there is none. */
    public Optional<String> primary() {
        return secrets.stream().findFirst();
    }

    /**
     * Whether a node with this ring understands a node with the other one: it knows the other's primary, or neither has a
     * secret.
     */
    public boolean accepts(Keyring other) {
        return other.isEmpty() ? isEmpty() : secrets.contains(other.secrets.get(0));
    }

    /** Shows fingerprints only. */
    @Override
    public String toString() {
        return "Keyring" + secrets.stream().map(Keyring::fingerprint).toList();
    }
}
