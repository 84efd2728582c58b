package io.keplerfs.micrometer;

import io.keplerfs.FileStream;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.inner.FleetingSnapshot;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.inner.PathChange;
import io.keplerfs.text.ContentHeaders;
import io.micrometer.observation.Observation;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Observes the calls of a cluster, a bucket or another handle, as the handler of its proxy. Thread-safe.
 *
 * <p>The target runs its own default methods. So a call that consists of several others is one span.
 *
 * @param type the interface as which the application got the target
 */
record ObservedHandle(Class<?> type, Object target, Spans spans, Subject subject) implements InvocationHandler {
    /** The proxy also has those further interfaces of the target to which callers cast. */
    static Object wrap(Class<?> type, Object handle, Spans spans, Subject subject) {
        Object target = unwrap(handle);
        List<Class<?>> interfaces = Stream.<Class<?>>of(
                        type,
                        KeplerCluster.class,
                        ClusterAdmin.class,
                        NodeMaintenance.class,
                        InnerBucket.class,
                        Waiting.Direct.class,
                        FleetingSnapshot.class,
                        ContentHeaders.Holder.class)
                .filter(candidate -> candidate.isInstance(target))
                .filter(candidate -> candidate != InnerBucket.class || !OwnProxy.isForeign(target))
                .distinct()
                .toList();
        return TransparentProxy.of(interfaces, new ObservedHandle(type, target, spans, subject));
    }

    private static Object unwrap(Object handle) {
        return TransparentProxy.handlerOf(handle) instanceof ObservedHandle observed ? observed.target : handle;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] given) throws Throwable {
        @Nullable Object[] arguments = given == null ? new Object[0] : given;
        if (method.getDeclaringClass() == Waiting.Direct.class) {
            return wrap(type, Waiting.withoutCallbackExecutor(target), spans, subject);
        } else if (method.getDeclaringClass() == Object.class
                && method.getName().equals("equals")) {
            Object other = arguments[0];
            return other != null && unwrap(other) != other && target.equals(unwrap(other));
        }
        ApiMethod api = ApiMethod.of(method);
        Subject about = subject.with(method, arguments);
        return switch (api.kind()) {
            case ASYNC -> async(method, arguments, api, about);
            case BLOCKING -> observed(blocking(method, arguments, api, about), api, about);

            case LISTING -> hasOwn(method) ? forward(method, arguments) : runDefault(method, arguments);
            case LOCAL -> observed(forward(method, arguments), api, about);
        };
    }

    /** Runs the default method on a proxy, so that each page is a span. The JDK does that only for a proxy of its own. */
    private @Nullable Object runDefault(Method listing, @Nullable Object[] arguments) throws Throwable {
        Object pages = OwnProxy.of(this::invoke, type, Waiting.Direct.class);
        return InvocationHandler.invokeDefault(pages, listing, arguments);
    }

    /** Whether the target is a class of the application that lists in its own way. */
    private boolean hasOwn(Method listing) throws NoSuchMethodException {
        return !Proxy.isProxyClass(target.getClass())
                && !target.getClass()
                        .getMethod(listing.getName(), listing.getParameterTypes())
                        .equals(listing);
    }

    @SuppressWarnings("try")
    private @Nullable Object blocking(Method method, @Nullable Object[] arguments, ApiMethod api, Subject about)
            throws Throwable {
        Spans.Span span = start(api, arguments, about);
        Object result;
        try (Observation.Scope ignored = span.openScope()) {
            result = forward(method, arguments);
        } catch (Throwable failure) {
            span.end(failure);
            throw failure;
        }
        span.end(null);
        return result;
    }

    private Object async(Method method, @Nullable Object[] arguments, ApiMethod api, Subject about) throws Throwable {
        Observation caller = spans.current();
        Spans.Span span = start(api, arguments, about);
        try {
            @SuppressWarnings("unchecked")
            var call = (CompletableFuture<@Nullable Object>) Objects.requireNonNull(forward(method, arguments));
            return ObservedFuture.of(call, span, caller, result -> observed(result, api, about));
        } catch (Throwable refused) {
            span.end(refused);
            throw refused;
        }
    }

    private Spans.Span start(ApiMethod api, @Nullable Object[] arguments, Subject about) {
        return arguments.length > 1 && arguments[1] instanceof PathChange change
                ? spans.startOffer(change, about)
                : spans.start(api.operation(), about, null);
    }

    private @Nullable Object observed(@Nullable Object result, ApiMethod api, Subject about) {
        if (result instanceof FileStream file) {
            return new FileStream(file.info(), new ObservedStream(file, spans, about));
        } else if (result instanceof InputStream content) {
            return new ObservedStream(content, spans, about);
        }
        return result != null && api.returnsHandle() ? wrap(api.result(), result, spans, about) : result;
    }

    private @Nullable Object forward(Method method, @Nullable Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            throw Objects.requireNonNull(thrown.getCause());
        }
    }
}
