package io.keplerfs.gateway.s3.bucket;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.protocol.Elements;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.text.Xml;
import io.keplerfs.values.VersionId;
import java.util.stream.Stream;

/** Reads and sets whether a bucket keeps versions, and names versions as S3 does. */
public final class BucketVersioning {
    public static final String ID_HEADER = "x-amz-version-id";

    private static final String ROOT = "VersioningConfiguration";

    /** The id of a version that was written while versioning was off or suspended. */
    public static final String NULL_ID = "null";

    private BucketVersioning() {}

    public static void get(Call call) {
        Xml result = Xml.of(ROOT);
        call.answer(
                switch (call.bucketInfo().settings().versioning()) {
                    case OFF -> result;
                    case ON -> result.with("Status", "Enabled");
                    case SUSPENDED -> result.with("Status", "Suspended");
                });
    }

    public static void put(Call call) {
        call.body().xml(ROOT, document -> {
            if (Stream.of("MfaDelete", "MFADelete")
                    .flatMap(name -> document.child(name).stream())
                    .anyMatch(mfa -> !mfa.text().isBlank() && Elements.choice(mfa, "Enabled", "Disabled"))) {
                throw S3Error.NOT_IMPLEMENTED.because("KeplerFS does not implement MFA delete");
            }
            Versioning wanted = switch (document.required("Status").text()) {
                case "Enabled" -> Versioning.ON;
                case "Suspended" -> Versioning.SUSPENDED;
                default -> throw S3Error.MALFORMED_XML.because("Status must be Enabled or Suspended");
            };
            SettingsUpdate.apply(call, settings -> change(settings, wanted), Replies.ok());
        });
    }

    private static BucketSettings change(BucketSettings settings, Versioning wanted) {
        if (settings.holds() && wanted != Versioning.ON) {
            throw S3Error.INVALID_BUCKET_STATE.because("a bucket with object lock cannot suspend versioning");
        }
        return settings.withVersioning(wanted);
    }

    public static String idOf(FileInfo version) {
        return version.versioned() ? version.version().toString() : NULL_ID;
    }

    /** Refuses an id that this endpoint cannot have made with InvalidArgument. */
    public static VersionId parseId(String id) {
        try {
            return id.equals(NULL_ID) ? VersionId.NONE : VersionId.parse(id);
        } catch (IllegalArgumentException foreign) {
            throw new S3Exception(S3Error.INVALID_ARGUMENT, "a version id is 32 hexadecimal digits, or null", foreign)
                    .withDetail("ArgumentName", "versionId")
                    .withDetail("ArgumentValue", id);
        }
    }
}
