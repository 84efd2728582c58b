package io.keplerfs.micrometer.observed;

import io.keplerfs.Waiting;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** What the forwarding classes share. They are as thread-safe as their delegates. */
abstract class ObservedHandle<T> implements Waiting.Direct<T> {
    final T delegate;
    final Observer observer;
    private final BiFunction<T, Observer, T> wrap;

    /** @param wrap makes a handle of the same kind */
    ObservedHandle(T delegate, Observer observer, BiFunction<T, Observer, T> wrap) {
        this.delegate = delegate;
        this.observer = observer;
        this.wrap = wrap;
    }

    @Override
    public final T direct() {
        return wrap.apply(Waiting.withoutCallbackExecutor(delegate), observer);
    }

    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof ObservedHandle<?> that && delegate.equals(that.delegate);
    }

    @Override
    public final int hashCode() {
        return delegate.hashCode();
    }

    @Override
    public final String toString() {
        return delegate.toString();
    }
}
