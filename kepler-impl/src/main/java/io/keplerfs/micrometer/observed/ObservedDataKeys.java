package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.admin.DataKeys;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Observes the calls of {@link DataKeys}. */
final class ObservedDataKeys extends ObservedHandle<DataKeys> implements DataKeys {
    ObservedDataKeys(DataKeys delegate, Observer observer) {
        super(delegate, observer, ObservedDataKeys::new);
    }

    @Override
    public Report rewrap(Consumer<Counts> progress) throws KeplerException {
        return observer.call("dataKeys.rewrap", () -> delegate.rewrap(progress));
    }

    @Override
    public CompletableFuture<Step> rewrapStepAsync(Optional<String> cursor) {
        return observer.async("dataKeys.rewrapStep", () -> delegate.rewrapStepAsync(cursor));
    }
}
