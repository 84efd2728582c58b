package io.keplerfs.sim.backups;

import io.keplerfs.backup.site.Site;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Objects;

/** Shows a site of any kind, and lets a story act before each request for one object. */
final class WatchedSite {
    /** The name of the call that opens the bytes of a copy. */
    static final String READ = "stream";

    interface Watcher {
        void before(String call, String key) throws IOException;
    }

    private WatchedSite() {}

    static Site of(Site site, Watcher watcher) {
        return (Site) Proxy.newProxyInstance(
                Site.class.getClassLoader(), new Class<?>[] {Site.class}, (self, method, arguments) -> {
                    Object first = arguments == null ? "" : arguments[0];
                    String key =
                            first instanceof Site.Entry entry ? entry.key() : first instanceof String text ? text : "";
                    watcher.before(method.getName(), key);
                    try {
                        Object result = method.invoke(site, arguments);
                        return result instanceof Site.Content copy ? new Watched(key, copy, watcher) : result;
                    } catch (InvocationTargetException failed) {
                        throw Objects.requireNonNull(failed.getCause());
                    }
                });
    }

    private record Watched(String key, Site.Content copy, Watcher watcher) implements Site.Content {
        @Override
        public long sizeBytes() {
            return copy.sizeBytes();
        }

        @Override
        public Site.Description description() {
            return copy.description();
        }

        @Override
        public InputStream stream(long offset, long length) throws IOException {
            watcher.before(READ, key);
            return copy.stream(offset, length);
        }
    }
}
