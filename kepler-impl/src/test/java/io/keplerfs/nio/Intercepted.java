package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.PartUpload;
import io.keplerfs.Versions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Hands every call of a bucket, of its versions and of its uploads to a test. */
public interface Intercepted {
    /** The real call. It sees changes of the arguments. */
    interface Call {
        Object run() throws Throwable;
    }

    /** Ends a process. None of its calls reaches the cluster any more. */
    final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    /** @param name such as {@code put}, or {@code PartUpload.put} */
    Object around(String name, Object[] arguments, Call call) throws Throwable;

    /** Stands for the network, so the requests of {@link InnerBucket} pass through it too. */
    default Bucket wrapInner(Bucket real) {
        return InnerBucket.of(real)
                .<Bucket>map(inner -> proxy(InnerBucket.class, "", inner))
                .orElseGet(() -> wrap(real));
    }

    /** Stands for a wrapper of an application, which gets only public calls. */
    default Bucket wrap(Bucket real) {
        return proxy(Bucket.class, "", real);
    }

    private <T> T proxy(Class<T> type, String prefix, T real) {
        return type.cast(OwnProxy.of(
                (proxy, method, given) -> {
                    Object[] arguments = given == null ? new Object[0] : given;
                    Call call = () -> {
                        try {
                            return method.invoke(real, arguments);
                        } catch (InvocationTargetException failure) {
                            throw failure.getCause();
                        }
                    };
                    boolean isLocal = List.of("name", "versions", "toString", "isEmbedded", "keepsFileIds")
                            .contains(method.getName());
                    Object result;
                    try {
                        result = isLocal ? call.run() : around(prefix + method.getName(), arguments, call);
                    } catch (IOException failure) {
                        if (method.getReturnType() != CompletableFuture.class) {
                            throw failure;
                        }
                        return CompletableFuture.failedFuture(failure);
                    }
                    if (result instanceof Versions versions) {
                        return proxy(Versions.class, "Versions.", versions);
                    }
                    return result instanceof PartUpload upload
                            ? proxy(PartUpload.class, "PartUpload.", upload)
                            : result;
                },
                type));
    }
}
