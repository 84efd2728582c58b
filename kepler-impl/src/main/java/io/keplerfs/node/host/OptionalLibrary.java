package io.keplerfs.node.host;

import io.keplerfs.values.Target;
import java.lang.reflect.Member;
import java.util.stream.Stream;

/**
 * A library that an application adds only if it wants the part that uses it. The application also chooses the version. So each
 * library is recognised by the newest method or field that KeplerFS needs of it.
 */
public enum OptionalLibrary {
    /** For the HTTP gateway. Older versions cannot refuse every request whose end is ambiguous. */
    NETTY(
            "io.netty:netty-codec-http (4.1.133 or a later 4.1, or 4.2.13 or later)",
            "io.netty.codec.http",
            "io.netty.handler.codec.http.HttpDecoderConfig",
            "setUseRfc9112TransferEncoding",
            LibraryFamily.NETTY),
    /** For the remote client. */
    OKHTTP(
            "com.squareup.okhttp3:okhttp-jvm (5.1 or later)",
            "okhttp3",
            "okhttp3.RequestBody",
            "EMPTY",
            LibraryFamily.OKHTTP);

    private final String dependency;
    private final String module;
    private final String type;
    private final String member;
    private final LibraryFamily family;

    OptionalLibrary(String dependency, String module, String type, String member, LibraryFamily family) {
        this.dependency = dependency;
        this.module = module;
        this.type = type;
        this.member = member;
        this.family = family;
    }

    /** Whether the application has this library in a version that is new enough. */
    public boolean isUsable() {
        try {
            Class<?> found = Class.forName(type, false, OptionalLibrary.class.getClassLoader());
            // Build tools put a jar that no module requires on the class path, which a module does not read by itself.
            OptionalLibrary.class.getModule().addReads(found.getModule());
            return Stream.<Member>concat(Stream.of(found.getMethods()), Stream.of(found.getFields()))
                    .anyMatch(candidate -> candidate.getName().equals(member));
        } catch (ClassNotFoundException | LinkageError missing) {
            return false;
        }
    }

    /** Tells the developer how to make this library usable. */
    public String advice() {
        String advice = "Add the dependency " + dependency;
        if (OptionalLibrary.class.getModule().isNamed()) {
            advice += " and start Java with --add-modules " + module;
        }
        return advice + family.inventory().map(jars -> ". " + jars).orElse("");
    }

    /** Throws an IllegalStateException if the target needs a library that is not usable. */
    public static void requireFor(Target target) {
        if (target.kind() != Target.Kind.KEPLER) {
            return;
        } else if (!OKHTTP.isUsable()) {
            throw new IllegalStateException(
                    "target " + target + " cannot be used, because OkHttp is missing or too old. " + OKHTTP.advice());
        }
        checkOkHttp("the client of target " + target);
    }

    /** Throws a {@link LibraryMismatchException} if OkHttp cannot send a request. The threads that OkHttp starts inherit nothing. */
    public static void checkOkHttp(String user) {
        new NodeThreads("client").check(LibraryFamily.OKHTTP, user, OkHttpTrial::run);
    }
}
