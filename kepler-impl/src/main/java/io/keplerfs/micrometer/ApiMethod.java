package io.keplerfs.micrometer;

import com.google.common.base.CaseFormat;
import com.google.common.reflect.TypeToken;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Subscription;
import io.keplerfs.inner.InnerNotes;
import java.lang.reflect.Method;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Tells from the signature of a method of the API how it is observed. So a new method needs no code here.
 *
 * @param operation such as {@code put} or {@code versions.listPage}. The blocking and the async method have the same
 * @param result the type that it returns, at once or in its future
 */
record ApiMethod(Kind kind, String operation, Class<?> result) {
    private static final Set<Class<?>> LISTINGS = Set.of(Iterable.class, Iterator.class, Stream.class);
    private static final Map<Method, ApiMethod> KNOWN = new ConcurrentHashMap<>();

    enum Kind {
        /** Returns a future. */
        ASYNC,
        /** Declares a checked exception. */
        BLOCKING,
        /** Returns at once, and calls its handle later for each page. */
        LISTING,
        /** Reaches no other node. */
        LOCAL
    }

    static ApiMethod of(Method method) {
        return KNOWN.computeIfAbsent(method, ApiMethod::read);
    }

    private static ApiMethod read(Method method) {
        Class<?> owner = method.getDeclaringClass();
        String handle =
                Bucket.class.isAssignableFrom(owner) || owner == InnerNotes.class || owner == KeplerCluster.class
                        ? ""
                        : CaseFormat.UPPER_CAMEL.to(CaseFormat.LOWER_CAMEL, owner.getSimpleName()) + ".";
        String operation = handle + method.getName().replaceFirst("Async$", "");
        Class<?> returned = method.getReturnType();
        if (returned == CompletableFuture.class) {
            TypeToken<?> value = TypeToken.of(method.getGenericReturnType())
                    .resolveType(CompletableFuture.class.getTypeParameters()[0]);
            return new ApiMethod(Kind.ASYNC, operation, value.getRawType());
        } else if (method.getExceptionTypes().length > 0) {
            return new ApiMethod(Kind.BLOCKING, operation, returned);
        }
        return new ApiMethod(
                method.isDefault() && LISTINGS.contains(returned) ? Kind.LISTING : Kind.LOCAL, operation, returned);
    }

    /** Whether the result is an object with calls of its own, such as a bucket. */
    boolean returnsHandle() {
        return result.isInterface() && result.getName().startsWith("io.keplerfs.") && result != Subscription.class;
    }
}
