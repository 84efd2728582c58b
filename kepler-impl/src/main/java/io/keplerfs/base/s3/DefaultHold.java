package io.keplerfs.base.s3;

import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.base.wire.Xml;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneOffset;

/** Applies the default retention of a bucket to a new version. The S3 endpoint and imports must agree on it. */
public final class DefaultHold {
    /** The note of a bucket with its ObjectLockConfiguration. */
    public static final String NOTE = "s3.lock";

    private DefaultHold() {}

    /**
     * Gives notes without a retention the default one, if the bucket has one.
     *
     * @param configuration as the S3 endpoint has checked and stored it
     */
    public static Notes addTo(Notes notes, Xml configuration, Instant written) {
        if (notes.hold().mode() != Hold.Mode.NONE || configuration.child("Rule").isEmpty()) {
            return notes;
        }
        Xml rule = configuration.required("Rule").required("DefaultRetention");
        Period period = Period.of(count(rule, "Years"), 0, count(rule, "Days"));
        return notes.withHold(notes.hold()
                .withRetention(
                        Hold.Mode.valueOf(rule.required("Mode").text().strip()),
                        written.atOffset(ZoneOffset.UTC).plus(period).toInstant()));
    }

    private static int count(Xml rule, String unit) {
        return Integer.parseInt(rule.text(unit).orElse("0").strip());
    }
}
