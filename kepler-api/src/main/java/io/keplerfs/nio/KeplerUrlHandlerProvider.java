package io.keplerfs.nio;

import java.net.InetAddress;
import java.net.Proxy;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.net.spi.URLStreamHandlerProvider;
import org.jspecify.annotations.Nullable;

/**
 * Lets {@code path.toUri().toURL()} open for reading. The JDK finds this class as a service on the class path and the module path.
 * With a class loader of your own, pass an instance to {@link URL#setURLStreamHandlerFactory}.
 *
 * <p>Inside a Spring Boot jar or a servlet container, URLs work once Spring has converted a {@code kepler:} location to a path.
 * KeplerFS then registers a handler with Tomcat, or sets the handler factory of the JVM, and warns if another library has set it.
 * Without Spring, pass this class to {@code URL.setURLStreamHandlerFactory}. The JVM keeps a handler until it exits, so an
 * application that is redeployed should prefer a {@code FileSystemResource}.
 *
 * <p>A URL is read-only, and reports length, modification time and content type. That of a directory has no content and ends with
 * a slash, so a {@code URLClassLoader} loads classes from it.
 */
public final class KeplerUrlHandlerProvider extends URLStreamHandlerProvider {
    /** For the service loader. */
    public KeplerUrlHandlerProvider() {}

    @Override
    public String toString() {
        return "URLStreamHandlerProvider[" + KeplerFileSystemProvider.SCHEME + "]";
    }

    @Override
    public @Nullable URLStreamHandler createURLStreamHandler(String protocol) {
        return KeplerFileSystemProvider.SCHEME.equalsIgnoreCase(protocol) ? new Handler() : null;
    }

    private static final class Handler extends URLStreamHandler {
        @Override
        protected URLConnection openConnection(URL url) {
            return new PathUrlConnection(url);
        }

        @Override
        protected URLConnection openConnection(URL url, Proxy ignored) {
            return openConnection(url);
        }

        /** The host is a label. Without this, {@link URL#equals} and {@link URL#hashCode} would ask the DNS for it. */
        @Override
        protected @Nullable InetAddress getHostAddress(URL url) {
            return null;
        }
    }
}
