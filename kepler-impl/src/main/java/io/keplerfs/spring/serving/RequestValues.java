package io.keplerfs.spring.serving;

import java.util.IdentityHashMap;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/** Lets an object that many requests share keep a value for each request of a servlet. Thread-safe. */
public final class RequestValues {
    private static final boolean HAS_WEB = ClassUtils.isPresent(
            "org.springframework.web.context.request.RequestContextHolder", RequestValues.class.getClassLoader());

    private RequestValues() {}

    /**
     * Returns the value of the owner in the request of this thread, or nothing outside of a request.
     *
     * @param first makes the value at the first call. One owner must always use one type
     */
    public static <T> Optional<T> of(Object owner, Supplier<T> first) {
        return HAS_WEB ? Attributes.of(owner, first) : Optional.empty();
    }

    /** Loading this class needs spring-web. */
    private static final class Attributes {
        private static final String NAME = RequestValues.class.getName();

        @SuppressWarnings("unchecked") // Only this method uses the attribute, and an owner has one type.
        static <T> Optional<T> of(Object owner, Supplier<T> first) {
            RequestAttributes request = RequestContextHolder.getRequestAttributes();
            if (request == null) {
                return Optional.empty();
            }
            try {
                // The application may pass a request on to other threads.
                synchronized (request) {
                    IdentityHashMap<Object, Object> values = (IdentityHashMap<Object, Object>)
                            request.getAttribute(NAME, RequestAttributes.SCOPE_REQUEST);
                    if (values == null) {
                        values = new IdentityHashMap<>();
                        request.setAttribute(NAME, values, RequestAttributes.SCOPE_REQUEST);
                    }
                    return Optional.of((T) values.computeIfAbsent(owner, any -> first.get()));
                }
            } catch (IllegalStateException hasEnded) {
                // A task of the application has inherited the request, and outlives it.
                return Optional.empty();
            }
        }
    }
}
