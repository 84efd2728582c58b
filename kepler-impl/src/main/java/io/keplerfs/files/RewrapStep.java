package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.admin.DataKeys.Counts;
import io.keplerfs.base.encryption.FileKey;
import io.keplerfs.base.encryption.KeyAgreement;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.text.KeyNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Puts the data keys of one step under the first key of their name, and counts them. Thread-safe. */
final class RewrapStep implements DataKeyWalk.Visitor {
    private final WrappingKeys keys;

    /** By name and fingerprint. */
    private final Multiset<List<String>> dataKeys = HashMultiset.create();

    private Counts counts = Counts.NONE;

    RewrapStep(WrappingKeys keys) {
        this.keys = keys;
    }

    @Override
    public CompletableFuture<?> visit(WrappedKey wrapped, String what, DataKeyWalk.Replacement replacement) {
        Optional<FileKey> unwrapped = keys.unwrap(wrapped);
        if (unwrapped.isEmpty()) {
            String lack = what + " needs a key '" + KeyNames.withoutKeys(wrapped.name()) + "' that the node lacks";
            return completedFuture(add(new Counts(0, 0, 0, 1, List.of(lack))));
        }
        FileKey found = unwrapped.get();
        if (keys.isFirst(found.wrapping())) {
            return completedFuture(add(found, new Counts(1, 0, 0, 0, List.of())));
        }
        Optional<FileKey> renewed = keys.underFirstKey(found);
        if (renewed.isEmpty()) {
            return completedFuture(
                    add(found, left(what + " keeps an old key, because the nodes differ in their first key")));
        }
        return replacement
                .store(renewed.get())
                .thenApply(isStored -> isStored
                        ? add(renewed.get(), new Counts(0, 1, 0, 0, List.of()))
                        : add(found, left(what + " has an old key")));
    }

    /** This cluster can neither read nor promote such a copy without the old key, so that key must stay. */
    @Override
    public void passOver(WrappedKey wrapped, String bucket) {
        if (keys.find(wrapped).filter(found -> !keys.isFirst(found.wrapping())).isPresent()) {
            addLeft("bucket " + bucket + " is the target of a mirror, and its copies keep the keys of their source."
                    + " Some have an old key. Rotate at the source, and let the old versions here expire");
        }
    }

    void addLeft(String reason) {
        add(left(reason));
    }

    private static Counts left(String reason) {
        return new Counts(0, 0, 1, 0, List.of(reason));
    }

    private synchronized Counts add(FileKey under, Counts one) {
        dataKeys.add(List.of(under.wrapping().name(), keys.fingerprintOf(under.wrapping())));
        return add(one);
    }

    private synchronized Counts add(Counts one) {
        counts = counts.plus(one);
        return counts;
    }

    synchronized DataKeys.Step toStep(Optional<String> next) {
        KeyAgreement agreement = keys.agreement();
        List<DataKeys.Key> all = new ArrayList<>();
        agreement.own().byName().forEach((name, fingerprints) -> {
            int wrapping = agreement.choose(name).map(fingerprints::indexOf).orElse(-1);
            // A key that is listed twice counts at its first position.
            fingerprints.stream()
                    .distinct()
                    .forEach(key -> all.add(new DataKeys.Key(
                            KeyNames.withoutKeys(name),
                            key,
                            fingerprints.indexOf(key) + 1,
                            fingerprints.indexOf(key) == wrapping,
                            dataKeys.count(List.of(name, key)))));
        });
        return new DataKeys.Step(counts, next, all);
    }
}
