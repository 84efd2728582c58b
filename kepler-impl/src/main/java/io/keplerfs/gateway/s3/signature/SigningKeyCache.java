package io.keplerfs.gateway.s3.signature;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.keplerfs.base.s3.SigningKey;
import java.util.Optional;
import java.util.function.Predicate;

/** Keeps the signing keys in use, which saves a request four of its five HMACs. Thread-safe. */
final class SigningKeyCache {
    private static final int MAX_KEYS = 4096;

    /** The secret is part of the name, so a replaced secret never finds the key of the old one. */
    private record Name(String secret, String scope) {}

    private final Cache<Name, SigningKey> keys =
            CacheBuilder.newBuilder().maximumSize(MAX_KEYS).build();

    /** Returns the key if it has signed. Only such keys are kept, so that strangers cannot push out the others. */
    Optional<SigningKey> find(String secret, String scope, Predicate<SigningKey> hasSigned) {
        Name name = new Name(secret, scope);
        SigningKey known = keys.getIfPresent(name);
        SigningKey key = known == null ? SigningKey.derive(secret, scope) : known;
        if (!hasSigned.test(key)) {
            return Optional.empty();
        } else if (known == null) {
            keys.put(name, key);
        }
        return Optional.of(key);
    }
}
