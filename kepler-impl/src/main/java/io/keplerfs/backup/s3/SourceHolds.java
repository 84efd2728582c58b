package io.keplerfs.backup.s3;

import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/**
 * Reads the holds of objects at a source. A server leaves the headers of a hold out for a key that may not read it. So where the bucket may
 * have Object Lock, it asks for what the headers lack, and a refusal is a failure. Thread-safe.
 */
final class SourceHolds {
    private static final String HEADER = "x-amz-object-lock-";

    /** What is known of the Object Lock of the bucket. */
    private enum Lock {
        ON,
        /** The server does not tell. */
        SUSPECTED,
        OFF,
        /** The caller wants no holds. */
        IGNORED
    }

    private final S3Sender sender;
    private final String site;
    private volatile Lock lock = Lock.OFF;

    SourceHolds(S3Sender sender, String site) {
        this.sender = sender;
        this.site = site;
    }

    /** See {@link S3Source#findObjectLock}. A server that ignores the parameter sends a listing. */
    void findLock() throws IOException {
        try {
            Xml settings = sender.send(
                    SiteRequest.of("GET", "").withParameter("object-lock", ""),
                    answer -> S3Sender.parse(S3Sender.bytes(answer)));
            lock = settings.text("ObjectLockEnabled").equals(Optional.of("Enabled")) ? Lock.ON : Lock.OFF;
        } catch (ErrorAnswer error) {
            boolean isUntold = error.isOfCredentials() || error.status() == 500;
            if (!isUntold && !error.isRefusedCall()) {
                throw error;
            }
            lock = isUntold ? Lock.SUSPECTED : Lock.OFF;
        }
    }

    void ignore() {
        lock = Lock.IGNORED;
    }

    boolean mayExist() {
        return lock == Lock.ON || lock == Lock.SUSPECTED;
    }

    /** The legal hold, and a retention that still runs. */
    Hold read(String key, ObjectHead head, Instant now) throws IOException {
        if (lock == Lock.IGNORED) {
            return Hold.NONE;
        }
        String status = head.headers().firstValue(HEADER + "legal-hold").orElse("");
        String mode = head.headers().firstValue(HEADER + "mode").orElse("");
        String end = head.headers().firstValue(HEADER + "retain-until-date").orElse("");
        if (status.isEmpty()) {
            status = ask(key, head, "legal-hold", "LegalHold").text("Status").orElse("");
        }
        if (mode.isEmpty()) {
            Xml retention = ask(key, head, "retention", "Retention");
            mode = retention.text("Mode").orElse("");
            end = retention.text("RetainUntilDate").orElse("");
        }
        Hold legal = Hold.NONE.withLegal(status.equals("ON"));
        if (mode.isEmpty()) {
            return legal;
        }
        try {
            Instant until = Instant.parse(end);
            return until.isAfter(now) ? legal.withRetention(Hold.Mode.valueOf(mode), until) : legal;
        } catch (DateTimeParseException | IllegalArgumentException unknown) {
            throw new InvalidRequestException(site + " sends a retention that cannot be read", unknown);
        }
    }

    /** The element has no children if the object has no such hold. Only a bucket with versions can have Object Lock. */
    private Xml ask(String key, ObjectHead head, String parameter, String root) throws IOException {
        Lock known = lock;
        if (known == Lock.OFF
                || (known == Lock.SUSPECTED
                        && head.headers().firstValue("x-amz-version-id").isEmpty())) {
            return Xml.of(root);
        }
        try {
            return sender.document(SiteRequest.of("GET", key).withParameter(parameter, ""), root, "ObjectLock" + root);
        } catch (ErrorAnswer error) {
            if (error.is("AccessDenied")) {
                throw new ForbiddenException(
                        site + " does not show whether the object is locked. Allow s3:GetBucketObjectLockConfiguration,"
                                + " s3:GetObjectRetention and s3:GetObjectLegalHold, or leave the holds out with --no-holds: "
                                + error.getMessage(),
                        error);
            } else if (known == Lock.SUSPECTED && (error.is("InvalidRequest") || error.isNotImplemented())) {
                lock = Lock.OFF;
            } else if (error.status() != 404 && !error.is("NoSuchObjectLockConfiguration")) {
                throw error;
            }
            return Xml.of(root);
        }
    }
}
