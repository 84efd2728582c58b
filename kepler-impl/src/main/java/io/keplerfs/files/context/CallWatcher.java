package io.keplerfs.files.context;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Measures the calls of buckets. Thread-safe, and never blocks. */
@FunctionalInterface
public interface CallWatcher {
    CallWatcher NONE = (call, bucket, key) -> null;

    /**
     * Hears that a call begins.
     *
     * @param call one of the names in {@link io.keplerfs.admin.CallListener}
     * @return what gets the result or the failure of the call. Null if nobody wants to know
     */
    @Nullable
    BiConsumer<@Nullable Object, @Nullable Throwable> begin(String call, String bucket, String key);

    /** Whether the end of a call runs code of the application. */
    default boolean hasListeners() {
        return false;
    }
}
