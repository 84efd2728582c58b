package io.keplerfs.node;

import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Store;
import java.util.List;

/** Makes a store look as if an older release had run on it, which took each secret literally. */
public final class EarlierSecrets {
    private EarlierSecrets() {}

    public static Store record(Store store, List<String> secrets) {
        return store.write(tables -> {
                    new ClusterSecretsRecord(
                                    List.of(),
                                    secrets.stream().map(Keyring::fingerprint).toList(),
                                    "",
                                    List.of())
                            .write(tables);
                    return store;
                })
                .join();
    }
}
