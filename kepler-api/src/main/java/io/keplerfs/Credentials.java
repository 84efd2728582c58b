package io.keplerfs;

import java.nio.file.Path;
import java.util.Optional;

/**
 * Authenticates a remote client to a proxy in front of the HTTP gateway. The gateway itself does not check who is calling.
 *
 * @param bearerToken token that is sent as {@code Authorization: Bearer}. Empty for none
 * @param caFile see {@link #trusting}
 */
public record Credentials(String bearerToken, Optional<Path> caFile) {
    /** Sends no credentials. */
    public static final Credentials NONE = new Credentials("");

    /** Trusts the certificate authorities of the JVM only. */
    public Credentials(String bearerToken) {
        this(bearerToken, Optional.empty());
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
