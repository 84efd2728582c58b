package io.keplerfs.node.host;

import io.keplerfs.values.Target;
import java.lang.reflect.Member;
import java.util.stream.Stream;

/**
 * A library that only some parts of KeplerFS use, and that an application may lack or have in an old version. Each is recognised by
 * the newest method or field that these parts need of it.
 */
public enum OptionalLibrary {
    /** For the HTTP gateway. Older versions cannot refuse every request whose end is ambiguous. */
    NETTY(
            "io.netty.handler.codec.http.HttpDecoderConfig",
            "setUseRfc9112TransferEncoding",
            "Add the dependency io.netty:netty-codec-http (4.1.133 or a later 4.1, or 4.2.13 or later)"
                    + (OptionalLibrary.class.getModule().isNamed()
                            ? " and start Java with --add-modules io.netty.codec.http"
                            : "")),
    /** For the remote client. KeplerFS brings it, but the OkHttp 4 of an application may hide it. */
    OKHTTP(
            "okhttp3.RequestBody",
            "EMPTY",
            "Use com.squareup.okhttp3:okhttp-jvm 5.1 or later, and exclude an older com.squareup.okhttp3:okhttp, which hides it"),
    /** For the credentials of a role. */
    AWS_SDK(
            "software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider",
            "builder",
            "Add the dependency software.amazon.awssdk:auth"
                    + (OptionalLibrary.class.getModule().isNamed()
                            ? " and start Java with --add-modules software.amazon.awssdk.auth"
                            : "")
                    + ", or give the target an access key. The server and the command kepler do not have the SDK");

    private final String type;
    private final String member;
    private final String advice;

    OptionalLibrary(String type, String member, String advice) {
        this.type = type;
        this.member = member;
        this.advice = advice;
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
        return advice;
    }

    /** Throws an IllegalStateException if the target needs a library that is not usable. */
    public static void requireFor(Target target) {
        if (target.kind() == Target.Kind.KEPLER && !OKHTTP.isUsable()) {
            throw new IllegalStateException(
                    "target " + target + " cannot be used, because OkHttp is missing or too old. " + OKHTTP.advice());
        } else if (target.usesAwsCredentials() && !AWS_SDK.isUsable()) {
            throw new IllegalStateException("target " + target
                    + " has \"credentials\": \"aws\", but the AWS SDK is missing. " + AWS_SDK.advice());
        }
    }
}
