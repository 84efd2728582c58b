package io.keplerfs.micrometer;

import io.keplerfs.work.ClassFileWriter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The base class of proxies that pass on every exception of their handler as it is. A {@link java.lang.reflect.Proxy} wraps a checked
 * exception that the method does not declare, and the functions of Kotlin and Lombok throw those through {@code Bucket.write} and its like.
 * Thread-safe.
 *
 * <p>Each list of interfaces has a subclass, whose methods are {@code return (Result) dispatch(number, new Object[] {arguments})}.
 */
abstract class TransparentProxy {

    private static final Map<List<Class<?>>, Subclass> SUBCLASSES = new ConcurrentHashMap<>();
    private static final AtomicInteger LAST_NUMBER = new AtomicInteger();

    private final InvocationHandler handler;
    private final List<Method> methods;

    private record Subclass(Class<?> type, List<Method> methods) {}

    TransparentProxy(InvocationHandler handler, List<Method> methods) {
        this.handler = handler;
        this.methods = methods;
    }

    static Object of(List<Class<?>> interfaces, InvocationHandler handler) {
        Subclass subclass = SUBCLASSES.computeIfAbsent(interfaces, TransparentProxy::define);
        try {
            return subclass.type
                    .getConstructor(InvocationHandler.class, List.class)
                    .newInstance(handler, subclass.methods);
        } catch (ReflectiveOperationException bug) {
            throw new IllegalStateException("the proxy of " + interfaces + " cannot be made", bug);
        }
    }

    private static Subclass define(List<Class<?>> interfaces) {
        List<Method> methods = methodsOf(interfaces);
        String name = TransparentProxy.class.getName() + "$" + interfaces.get(0).getSimpleName()
                + LAST_NUMBER.incrementAndGet();
        ClassFileWriter file = new ClassFileWriter(
                name, TransparentProxy.class, interfaces, List.of(InvocationHandler.class, List.class));
        for (int number = 0; number < methods.size(); number++) {
            file.override(methods.get(number))
                    .push(number)
                    .pushArgumentArray()
                    .call("dispatch", int.class, Object[].class);
        }
        try {
            return new Subclass(MethodHandles.lookup().defineClass(file.toBytes()), methods);
        } catch (IllegalAccessException bug) {
            throw new IllegalStateException("a class may define others in its own package", bug);
        }
    }

    /** One for each signature. Those of {@link Object} come first, as in a proxy of the JDK. */
    private static List<Method> methodsOf(List<Class<?>> interfaces) {
        Map<String, Method> bySignature = new LinkedHashMap<>();
        add(Object.class, bySignature);
        interfaces.forEach(type -> add(type, bySignature));
        return List.copyOf(bySignature.values());
    }

    private static void add(Class<?> type, Map<String, Method> bySignature) {
        for (Method method : type.getMethods()) {
            if (!Modifier.isStatic(method.getModifiers()) && !Modifier.isFinal(method.getModifiers())) {
                bySignature.putIfAbsent(
                        method.getName()
                                + MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                                        .descriptorString(),
                        method);
            }
        }
    }

    /** Null if the object is no such proxy. */
    static @Nullable InvocationHandler handlerOf(Object object) {
        return object instanceof TransparentProxy proxy ? proxy.handler : null;
    }

    /** Each method of a subclass calls this one, with its own position in the list. */
    final @Nullable Object dispatch(int method, Object[] arguments) throws Throwable {
        return handler.invoke(this, methods.get(method), arguments);
    }
}
