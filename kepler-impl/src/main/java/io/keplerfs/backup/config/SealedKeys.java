package io.keplerfs.backup.config;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.restore.InnerAccessKeys;
import io.keplerfs.spi.Keyring;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The access keys of a cluster, in one {@link ConfigEnvelope} for each of its secrets. So they stay readable through each step of a
 * rotation. The text in an envelope is the list {@code accessKeys} of {@link ConfigJson}.
 */
@NullMarked
public record SealedKeys(List<String> envelopes) {
    public static final SealedKeys NONE = new SealedKeys(List.of());

    /** A cluster secret is random, and each claim lets a guess be tested with one hash anyway. */
    private static final int ITERATIONS = 1;

    private static final Codec<List<AccessKeys.Created>> JSON =
            Codec.object(json -> json.field("accessKeys", keys -> keys, ConfigJson.KEY.list()));

    public SealedKeys {
        envelopes = List.copyOf(envelopes);
    }

    public static SealedKeys of(List<AccessKeys.Created> keys, Keyring secrets, RandomGenerator random)
            throws InvalidRequestException {
        List<String> envelopes = new ArrayList<>();
        for (String passphrase : keys.isEmpty() ? List.<String>of() : passphrasesOf(secrets)) {
            envelopes.add(ConfigEnvelope.seal(textOf(keys), passphrase, ITERATIONS, random));
        }
        return new SealedKeys(envelopes);
    }

    /** Has the secrets of the keys. */
    public static String textOf(List<AccessKeys.Created> keys) {
        return JSON.text(keys);
    }

    /** Empty if none of these secrets opens an envelope. */
    public Optional<List<AccessKeys.Created>> open(Keyring secrets) throws IOException {
        for (String envelope : envelopes) {
            try {
                return JSON.parse(ConfigEnvelope.open(new StringReader(envelope), passphrasesOf(secrets)));
            } catch (InvalidRequestException ofAnotherSecret) {
                // The next envelope may fit.
            }
        }
        return envelopes.isEmpty() ? Optional.of(List.of()) : Optional.empty();
    }

    /** Adds the keys that the cluster of a node lacks. */
    public static void addMissing(List<AccessKeys.Created> keys, KeplerCluster cluster) throws KeplerException {
        AccessKeys stored = ClusterAdmin.of(cluster).accessKeys();
        Set<String> present =
                stored.export().stream().map(one -> one.key().id()).collect(Collectors.toSet());
        for (AccessKeys.Created one : keys) {
            if (!present.contains(one.key().id())) {
                Waiting.forResult(((InnerAccessKeys) stored)
                        .restoreAsync(
                                one.key().id(),
                                one.secret(),
                                ConfigApply.optionsOf(one.key()),
                                one.key().createdAt()));
            }
        }
    }

    private static List<String> passphrasesOf(Keyring secrets) {
        return secrets.secrets().stream()
                .map(secret -> "keplerfs backup keys:" + secret)
                .toList();
    }
}
