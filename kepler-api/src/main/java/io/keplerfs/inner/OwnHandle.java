package io.keplerfs.inner;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/**
 * Tells the buckets and proxies that KeplerFS has made from an application's wrappers around them. Thread-safe.
 *
 * <p>A type cannot tell: a proxy of Spring AOP has all interfaces of its target, and a spy of Mockito even has its class. A method cannot
 * tell either, because the wrapper would see the call and pass it on. So each handle keeps its own identity in a field. In a spy, that field
 * is a copy, which still names the original.
 */
public abstract class OwnHandle {
    /** Marks an interface that only handles of KeplerFS implement. Any other object that has it is an imitation. */
    public interface Only {}

    private final Object original = this;

    protected OwnHandle() {}

    /** Makes a proxy that counts as a handle of KeplerFS. Its handler must pass on each inner interface among the types. */
    public static Object proxy(InvocationHandler handler, Class<?>... types) {
        return new OwnProxy(handler, types).original;
    }

    /** Whether the object has its inner interfaces only because a tool has copied them from a handle. Calls no method of it. */
    public static boolean isImitation(Object handle) {
        if (handle instanceof OwnHandle own) {
            return own.original != handle;
        } else if (handle instanceof Proxy && Proxy.isProxyClass(handle.getClass())) {
            return !(Proxy.getInvocationHandler(handle) instanceof OwnProxy own && own.original == handle);
        }
        return handle instanceof Only;
    }

    private static final class OwnProxy implements InvocationHandler {
        private final InvocationHandler handler;
        private final Object original;

        OwnProxy(InvocationHandler handler, Class<?>[] types) {
            this.handler = handler;
            this.original = Proxy.newProxyInstance(types[0].getClassLoader(), types, this);
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            return handler.invoke(proxy, method, arguments);
        }
    }
}
