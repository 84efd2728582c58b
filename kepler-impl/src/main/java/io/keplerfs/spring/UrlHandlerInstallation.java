package io.keplerfs.spring;

import io.keplerfs.nio.KeplerUrlHandlerProvider;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLStreamHandlerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;

/**
 * Makes {@code kepler:} URLs known to a JVM that runs an executable jar. The JDK looks for providers only with the system class
 * loader, which does not see the libraries inside such a jar.
 */
final class UrlHandlerInstallation {
    /** A JVM has one factory of handlers. Tomcat claims it, and lets others add theirs. */
    private static final String TOMCAT = "org.apache.catalina.webresources.TomcatURLStreamHandlerFactory";

    private static final Logger log = LoggerFactory.getLogger(UrlHandlerInstallation.class);

    private UrlHandlerInstallation() {}

    static synchronized void ensure() {
        try {
            var unused = URI.create("kepler:/").toURL();
        } catch (MalformedURLException unknownProtocol) {
            install(new KeplerUrlHandlerProvider());
        }
    }

    private static void install(URLStreamHandlerFactory factory) {
        try {
            if (ClassUtils.isPresent(TOMCAT, null)) {
                Class<?> tomcat = ClassUtils.forName(TOMCAT, null);
                tomcat.getMethod("addUserFactory", URLStreamHandlerFactory.class)
                        .invoke(tomcat.getMethod("getInstance").invoke(null), factory);
            } else {
                URL.setURLStreamHandlerFactory(factory);
            }
        } catch (ReflectiveOperationException | Error taken) { // the JDK throws a plain Error for a second factory
            log.warn(
                    "URLs of paths in a bucket will not open, because this JVM has another URLStreamHandlerFactory."
                            + " Let that one ask a KeplerUrlHandlerProvider, or use FileSystemResource instead of UrlResource",
                    taken);
        }
    }
}
