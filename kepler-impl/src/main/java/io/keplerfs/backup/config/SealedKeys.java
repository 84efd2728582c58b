package io.keplerfs.backup.config;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.spi.Keyring;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * The access keys of a cluster, in one {@link ConfigEnvelope} for each of its secrets. So they stay readable through each step of a
 * rotation. The text in an envelope is that of {@link SavedKeys}.
 */
@NullMarked
public record SealedKeys(List<String> envelopes) {
    public static final SealedKeys NONE = new SealedKeys(List.of());

    /** A cluster secret is random, and each claim lets a guess be tested with one hash anyway. */
    private static final int ITERATIONS = 1;

    public SealedKeys {
        envelopes = List.copyOf(envelopes);
    }

    public static SealedKeys of(SavedKeys keys, Keyring secrets, RandomGenerator random)
            throws InvalidRequestException {
        List<String> envelopes = new ArrayList<>();
        for (String passphrase : keys.equals(SavedKeys.NONE) ? List.<String>of() : passphrasesOf(secrets)) {
            envelopes.add(ConfigEnvelope.seal(keys.text(), passphrase, ITERATIONS, random));
        }
        return new SealedKeys(envelopes);
    }

    /** Empty if none of these secrets opens an envelope. */
    public Optional<SavedKeys> open(Keyring secrets) throws IOException {
        for (String envelope : envelopes) {
            try {
                return SavedKeys.JSON.parse(ConfigEnvelope.open(new StringReader(envelope), passphrasesOf(secrets)));
            } catch (InvalidRequestException ofAnotherSecret) {
                // The next envelope may fit.
            }
        }
        return envelopes.isEmpty() ? Optional.of(SavedKeys.NONE) : Optional.empty();
    }

    private static List<String> passphrasesOf(Keyring secrets) {
        return secrets.secrets().stream()
                .map(secret -> "keplerfs backup keys:" + secret)
                .toList();
    }
}
