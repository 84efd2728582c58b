package io.keplerfs.inner;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/**
 * The handler of a proxy that KeplerFS has made itself, and that passes on each inner interface among its types.
 *
 * <p>A proxy of Spring AOP also has all interfaces of its target. But its advice knows only the public calls, so an inner one would lead
 * around that advice.
 */
public interface OwnProxy extends InvocationHandler {
    /** Makes a proxy that has these interfaces. */
    static Object of(OwnProxy handler, Class<?>... types) {
        return Proxy.newProxyInstance(types[0].getClassLoader(), types, handler);
    }

    /** Whether the object is a proxy that KeplerFS has not made. Calls no method of it. */
    static boolean isForeign(Object handle) {
        return handle instanceof Proxy && !(Proxy.getInvocationHandler(handle) instanceof OwnProxy);
    }
}
