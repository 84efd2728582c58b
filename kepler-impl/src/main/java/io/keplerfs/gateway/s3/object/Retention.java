package io.keplerfs.gateway.s3.object;

import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.base.rules.DefaultRetention;
import io.keplerfs.gateway.s3.protocol.Elements;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.Xml;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The retention of a version, as documents and headers of S3 give it. */
record Retention(Hold.Mode mode, Instant until) {
    static final String MODE_HEADER = "x-amz-object-lock-mode";
    static final String UNTIL_HEADER = "x-amz-object-lock-retain-until-date";

    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

    /** A document without elements ends the retention. */
    static Retention of(Xml document, Instant now) {
        if (document.children().isEmpty()) {
            return new Retention(Hold.Mode.NONE, Instant.EPOCH);
        }
        return new Retention(DefaultRetention.modeIn(document), until(document.required("RetainUntilDate"), now));
    }

    /** The retention that a request gives to a new object. */
    static Optional<Retention> of(S3Request request, Instant now) {
        String mode = request.header(MODE_HEADER).orElse("");
        String until = request.header(UNTIL_HEADER).orElse("");
        if (mode.isEmpty() && until.isEmpty()) {
            return Optional.empty();
        } else if (until.isEmpty() || !List.of("GOVERNANCE", "COMPLIANCE").contains(mode)) {
            throw S3Exception.invalidArgument(
                    MODE_HEADER,
                    mode,
                    "a retention needs " + UNTIL_HEADER + ", and GOVERNANCE or COMPLIANCE in " + MODE_HEADER);
        }
        return Optional.of(new Retention(Hold.Mode.valueOf(mode), until(Xml.leaf(UNTIL_HEADER, until), now)));
    }

    static Optional<Retention> of(Notes notes) {
        Hold hold = notes.hold();
        return hold.mode() == Hold.Mode.NONE ? Optional.empty() : Optional.of(new Retention(hold.mode(), hold.until()));
    }

    private static Instant until(Xml element, Instant now) {
        Instant until = Elements.time(element);
        if (!until.isAfter(now) || until.isAfter(LATEST)) {
            throw S3Exception.invalidArgument(
                    element.name(),
                    element.text(),
                    element.name() + " must be in the future, and before the year 10000");
        }
        return until;
    }

    /** The notes with this retention in place of their own. */
    Notes replaceIn(Notes notes) {
        return notes.withHold(notes.hold().withRetention(mode, until));
    }

    Xml toXml() {
        return Xml.of("Retention").with("Mode", mode).with("RetainUntilDate", Xml.time(until));
    }
}
