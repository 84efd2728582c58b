package io.keplerfs;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** Says how a file is read. Immutable: start from a preset, and refine it with the {@code with} methods. */
public final class GetOptions {
    /** Longer times do not fit into nanoseconds. */
    private static final Duration LONGEST = Duration.ofDays(36_500);

    private static final GetOptions DEFAULTS =
            new GetOptions(Consistency.QUORUM, false, PutOptions.DEFAULT_TIMEOUT, false, false);

    private final Consistency consistency;
    private final boolean verifySha256;
    private final Duration timeout;
    private final boolean storedBytes;
    private final boolean hedged;

    private GetOptions(
            Consistency consistency, boolean verifySha256, Duration timeout, boolean storedBytes, boolean hedged) {
        this.consistency = Objects.requireNonNull(consistency, "consistency");
        this.verifySha256 = verifySha256;
        this.timeout = checkTimeout(timeout);
        this.storedBytes = storedBytes;
        this.hedged = hedged;
    }

    /** Reads the latest acknowledged version, with {@link Consistency#QUORUM}. */
    public static GetOptions defaults() {
        return DEFAULTS;
    }

    /** Reads the version that this node knows, with {@link Consistency#LOCAL}. */
    public static GetOptions local() {
        return DEFAULTS.withConsistency(Consistency.LOCAL);
    }

    /** Replaces {@link #consistency()}. */
    public GetOptions withConsistency(Consistency value) {
        return new GetOptions(value, verifySha256, timeout, storedBytes, hedged);
    }

    /** Turns {@link #verifySha256()} on. */
    public GetOptions withVerifySha256() {
        return new GetOptions(consistency, true, timeout, storedBytes, hedged);
    }

    /** Replaces {@link #timeout()}. */
    public GetOptions withTimeout(Duration value) {
        return new GetOptions(consistency, verifySha256, value, storedBytes, hedged);
    }

    /** Turns {@link #storedBytes()} on. */
    public GetOptions withStoredBytes() {
        return new GetOptions(consistency, verifySha256, timeout, true, hedged);
    }

    /**
     * Lets a remote client send a head to further gateways while the first has not answered. A node ignores this option.
     *
     * <p>Internal: it is public only for leases, and is not for applications.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
    public GetOptions withHedging() {
        return new GetOptions(consistency, verifySha256, timeout, storedBytes, true);
    }

    /**
     * Internal: true after {@code withHedging()}.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag")
    public boolean isHedged() {
        return hedged;
    }

    /**
     * True if an encrypted file is read as its cipher text, which needs no key. That is for backups, which must also keep its notes
     * and its {@linkplain FileSnapshot#parts parts}. Otherwise a read gives the content, or fails with {@link ForbiddenException} if the node lacks the key.
     *
     * @see PutOptions#withStoredBytes
     */
    public boolean storedBytes() {
        return storedBytes;
    }

    /** Which version may be read. */
    public Consistency consistency() {
        return consistency;
    }

    /**
     * True if the SHA-256 of every chunk or small file is checked before its bytes are returned. Otherwise its CRC is. A remote client
     * checks the bytes that it receives from the node in the same way.
     */
    public boolean verifySha256() {
        return verifySha256;
    }

    /**
     * The longest wait for a turn on a busy node and the version together, and for each free buffer. A node that sends no byte of a chunk for 15 s counts as
     * failed, whatever this timeout is.
     */
    public Duration timeout() {
        return timeout;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof GetOptions options && all().equals(options.all()) && hedged == options.hedged;
    }

    @Override
    public int hashCode() {
        return all().hashCode();
    }

    @Override
    public String toString() {
        return "GetOptions" + (storedBytes ? all() : List.of(consistency, verifySha256, timeout));
    }

    private List<Object> all() {
        return List.of(consistency, verifySha256, timeout, storedBytes);
    }

    static Duration checkTimeout(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout is " + timeout + ", it must be positive");
        }
        return timeout.compareTo(LONGEST) < 0 ? timeout : LONGEST;
    }
}
