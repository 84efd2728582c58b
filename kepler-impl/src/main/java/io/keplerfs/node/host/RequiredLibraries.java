package io.keplerfs.node.host;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.gson.JsonObject;

/** Refuses a Guava or Gson that is too old, before a call fails halfway. Each check calls the newest method that KeplerFS needs. */
public final class RequiredLibraries {
    private RequiredLibraries() {}

    /** @throws IllegalStateException that names the library and the version to use */
    public static void check() {
        try {
            var unused = MoreExecutors.newSequentialExecutor(Runnable::run);
        } catch (LinkageError old) {
            throw tooOld("Guava", "com.google.guava:guava 25.1", old);
        }
        try {
            var unused = new JsonObject().deepCopy();
        } catch (LinkageError old) {
            throw tooOld("Gson", "com.google.code.gson:gson 2.8.2", old);
        }
    }

    private static IllegalStateException tooOld(String library, String oldest, LinkageError cause) {
        return new IllegalStateException(
                "KeplerFS cannot start, because " + library + " is missing or too old. Use " + oldest
                        + " or later. If the host brings an older one, relocate yours with the Shade plugin",
                cause);
    }
}
