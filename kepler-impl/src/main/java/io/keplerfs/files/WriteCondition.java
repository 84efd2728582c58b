package io.keplerfs.files;

import io.keplerfs.DeleteOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.register.ChangeFunction;
import io.keplerfs.register.RegisterValue;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The condition of a put or delete about the current version.
 *
 * @param ifMatch etag that the current version must have
 * @param onlyIfAbsent whether the file must not exist
 * @param token fencing token. The condition fails if a higher one is stored
 */
record WriteCondition(Optional<String> ifMatch, boolean onlyIfAbsent, OptionalLong token) {
    static WriteCondition of(PutOptions options) {
        return new WriteCondition(options.ifMatch(), options.onlyIfAbsent(), options.fencingToken());
    }

    static WriteCondition of(DeleteOptions options) {
        return new WriteCondition(options.ifMatch(), false, options.fencingToken());
    }

    /** Takes the condition on the version, and the token, from the other one where this one has none. */
    WriteCondition orElse(WriteCondition other) {
        WriteCondition version = ifMatch.isPresent() || onlyIfAbsent ? this : other;
        return new WriteCondition(version.ifMatch, version.onlyIfAbsent, token.isPresent() ? token : other.token);
    }

    PutOptions addTo(PutOptions plain) {
        PutOptions options = onlyIfAbsent
                ? plain.withIfAbsent()
                : ifMatch.map(plain::withIfMatch).orElse(plain);
        return token.isPresent() ? options.withFencingToken(token.getAsLong()) : options;
    }

    boolean isNone() {
        return ifMatch.isEmpty() && !onlyIfAbsent && token.isEmpty();
    }

    /** Why the condition does not hold. Empty if it holds. */
    Optional<String> violatedBy(RegisterValue current) {
        if (onlyIfAbsent && !current.absent()) {
            return Optional.of("it exists, with etag " + current.id());
        }
        if (ifMatch.isPresent() && current.absent()) {
            return Optional.of("it does not exist, so its etag cannot be " + ifMatch.get());
        }
        if (ifMatch.isPresent() && !current.id().toString().equals(ifMatch.get())) {
            return Optional.of("its etag is " + current.id() + ", not " + ifMatch.get());
        }
        if (token.isPresent()) {
            OptionalLong stored = Manifest.tokenOf(current);
            if (stored.isPresent() && stored.getAsLong() > token.getAsLong()) {
                return Optional.of("it was written with the fencing token " + stored.getAsLong() + ", and "
                        + token.getAsLong() + " is lower");
            }
        }
        return Optional.empty();
    }

    /**
     * A put under this condition, which stores the highest token so far. A put without a condition takes a single round trip
     * and cannot know that token. So the owners remember it beside the value.
     */
    ChangeFunction put(Manifest manifest) {
        if (isNone()) {
            return ChangeFunction.overwriteWith(manifest.toBytes());
        }
        return current ->
                decide(current, manifest.withToken(highestToken(current)).toBytes(), false);
    }

    /**
     * A delete under this condition. It stores a tombstone even if there is no file, because a fast write of this file that was
     * acknowledged before may not have been delivered yet. The fencing token outlives the file.
     *
     * @param existed set at every try to whether there is a file
     */
    ChangeFunction delete(WriteTime now, AtomicBoolean existed) {
        return current -> {
            existed.set(!current.absent());
            return decide(current, Manifest.tombstone(highestToken(current), now), true);
        };
    }

    private OptionalLong highestToken(RegisterValue current) {
        OptionalLong stored = Manifest.tokenOf(current);
        return stored.isPresent() && (token.isEmpty() || stored.getAsLong() > token.getAsLong()) ? stored : token;
    }

    private ChangeFunction.Decision decide(RegisterValue current, byte[] payload, boolean tombstone) {
        ChangeFunction.Write write = new ChangeFunction.Write(payload, tombstone, token.orElse(0));
        return violatedBy(current)
                .<ChangeFunction.Decision>map(ChangeFunction.Refuse::new)
                .orElse(write);
    }
}
