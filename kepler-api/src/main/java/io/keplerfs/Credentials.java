package io.keplerfs;

import io.keplerfs.text.PathText;
import io.keplerfs.text.Placeholders;
import io.keplerfs.text.SecretText;
import io.keplerfs.text.Words;
import io.keplerfs.values.Secrets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The key with which a remote client calls the HTTP gateway. It travels with every request, so use https between machines.
 * Without https, a client sends the {@linkplain #root root key} only to its own machine, and other calls fail with {@link ForbiddenException}.
 *
 * @param bearerToken the key as {@code kfs_<id>_<secret>}, which is sent as {@code Authorization: Bearer}. Empty for none
 * @param caFile see {@link #trusting}
 */
public record Credentials(String bearerToken, Optional<Path> caFile) {
    /** Sends no key. That is enough for a cluster without a secret. */
    public static final Credentials NONE = new Credentials("");

    /** @throws IllegalArgumentException if the token cannot be sent as a header. The message does not contain the token */
    public Credentials {
        bearerToken = Words.clean(bearerToken).replaceFirst("^(?i)Bearer +", "");
        if (!bearerToken.chars().allMatch(c -> c > ' ' && c < 127)) {
            throw new IllegalArgumentException("the key has characters that no header can carry");
        } else if (!bearerToken.startsWith("kfs_") && Placeholders.isIn(bearerToken)) {
            throw new IllegalArgumentException("the key is a variable that nothing has expanded. Write the key itself");
        }
    }

    /** Trusts the certificate authorities of the JVM only. */
    public Credentials(String bearerToken) {
        this(bearerToken, Optional.empty());
    }

    /** Returns the credentials of an access key. */
    public static Credentials of(String id, String secret) {
        return new Credentials("kfs_" + id + "_" + secret);
    }

    /** Derives the root key, which has all rights as long as the nodes accept this cluster secret. */
    public static Credentials root(String clusterSecret) {
        return of("root", Secrets.derive(clusterSecret.strip(), "keplerfs root key 1"));
    }

    /**
     * Returns the key in {@code KEPLER_KEY}, else the root key of the first secret in {@code CLUSTER_SECRET}, else {@link #NONE}.
     * {@code KEPLER_KEY_FILE} and {@code CLUSTER_SECRET_FILE} name files with these values. For https they trust {@code
     * KEPLER_CA_FILE}, else the certificate of the node with the same variables ({@code HTTP_TLS_CERT}).
     *
     * @param variables usually {@link System#getenv()}
     * @throws IllegalArgumentException if such a file is unreadable, empty or open to other users
     */
    public static Credentials from(Map<String, String> variables) {
        Optional<Path> trusted = Stream.of("KEPLER_CA_FILE", "HTTP_TLS_CERT", "HTTP_TLS_CERT_FILE")
                .filter(name -> !Words.clean(variables.getOrDefault(name, "")).isEmpty())
                .findFirst()
                .map(name -> Words.named(name, () -> PathText.setting(variables.getOrDefault(name, ""))));
        return new Credentials(keyIn(variables).bearerToken(), trusted);
    }

    private static Credentials keyIn(Map<String, String> variables) {
        String key = Words.bare(Secrets.read(variables, "KEPLER_KEY"));
        if (!key.isEmpty()) {
            return Words.named("KEPLER_KEY", () -> new Credentials(key));
        }
        List<String> secrets = SecretText.meant(SecretText.given(variables, "CLUSTER_SECRET"));
        if (variables.containsKey("KEPLER_KEY") && !secrets.isEmpty()) {
            throw new IllegalArgumentException(
                    "KEPLER_KEY is set but empty. Unset it to call with the root key of the cluster secret");
        }
        return secrets.isEmpty() ? NONE : root(secrets.get(0));
    }

    /**
     * Trusts the certificates in a PEM file for https, besides the authorities of the JVM. A gateway whose own certificate is in
     * the file is accepted under any name. {@link KeplerCluster#connect} reads the file.
     */
    public Credentials trusting(Path file) {
        return new Credentials(bearerToken, Optional.of(file));
    }

    /** Omits the token. */
    @Override
    public String toString() {
        return bearerToken.isEmpty() ? "Credentials[none]" : "Credentials[bearer]";
    }
}
