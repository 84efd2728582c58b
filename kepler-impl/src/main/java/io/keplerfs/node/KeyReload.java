package io.keplerfs.node;

import io.keplerfs.KeplerOptions;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.encryption.KeyFile;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.spi.EncryptionKeyProvider;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads the encryption keys of a node, and loads them again from time to time. So a new key needs no restart. */
record KeyReload(WrappingKeys wrappingKeys, boolean hasKeys) {
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final Logger log = LoggerFactory.getLogger(KeyReload.class);

    static KeyReload load(KeplerOptions options, RandomGenerator random) throws IOException {
        Optional<EncryptionKeyProvider> provider =
                options.encryptionKeys().or(() -> options.s3().keyFile().map(KeyFile::new));
        WrappingKeys keys = new WrappingKeys(provider, random);
        keys.load();
        return new KeyReload(keys, provider.isPresent());
    }

    void start(Loop loop, Executor blocking) {
        if (hasKeys) {
            loop.schedule(
                    INTERVAL,
                    () -> wrappingKeys.loadOn(blocking).whenComplete((loaded, failure) -> {
                        if (failure != null) {
                            log.warn(
                                    "the encryption keys cannot be loaded again, so this node keeps those that it has: {}",
                                    String.valueOf(CompletionFailures.unwrap(failure)));
                        }
                        start(loop, blocking);
                    }));
        }
    }
}
