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
