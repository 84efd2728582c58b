package io.keplerfs.backup.s3;

import com.google.common.base.CharMatcher;
import com.google.common.primitives.Ints;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.follow.targets.AnswerHeaders;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.Set;

/** An error that a server has answered with. It says whether to ask again, and whether the target or one file is at fault. */
final class ErrorAnswer extends IOException {
    private static final long serialVersionUID = 1;
    private static final int MAX_MESSAGE_LENGTH = 300;

    /** AWS also sends these with the status 200 or 400. */
    private static final Set<String> PASSING = Set.of(
            "InternalError",
            "SlowDown",
            "ServiceUnavailable",
            "RequestTimeout",
            "IncompleteBody",
            "BadDigest",
            "XAmzContentSHA256Mismatch");

    private static final Set<String> OF_THE_ACCESS_KEY = Set.of(
            "AuthorizationHeaderMalformed",
            "ExpiredToken",
            "InvalidToken",
            "InvalidTokenId",
            "TokenRefreshRequired",
            "InvalidAccessKeyId",
            "InvalidRegion",
            "InvalidRegionName",
            "InvalidAuthentication",
            "MalformedSecurityHeader");

    private static final Set<String> OF_A_CONDITION = Set.of(
            "PreconditionFailed", "ConditionalRequestConflict", "OperationAborted", "NoSuchKey", "NoSuchVersion");

    private static final Set<String> OF_THE_FILE = Set.of(
            "KeyTooLongError",
            "EntityTooLarge",
            "MetadataTooLarge",
            "InvalidURI",
            "InvalidObjectState",
            "InvalidObjectName",
            "XMinioInvalidObjectName",
            "XMinioInvalidResourceName",
            "XMinioObjectExistsAsDirectory",
            "ExistingObjectIsDirectory",
            "ExistingObjectIsFile");

    private final int status;
    private final String code;
    private final transient AnswerHeaders headers;
    private final transient Xml document;

    /** @param document the element Error, which has no children if the answer has none */
    ErrorAnswer(SiteRequest request, int status, AnswerHeaders headers, Xml document) {
        super(request.describe() + " got " + status + words(document));
        this.status = status;
        this.code = document.text("Code").orElse("").strip();
        this.headers = headers;
        this.document = document;
    }

    private static String words(Xml document) {
        String words = document.text("Code").map(code -> " " + code).orElse("")
                + document.text("Message").map(message -> ": " + message).orElse("")
                + document.text("Details").map(details -> " " + details).orElse(""); // Google gives its reason there
        return Excerpt.of(CharMatcher.javaIsoControl().replaceFrom(words, ' '), MAX_MESSAGE_LENGTH);
    }

    int status() {
        return status;
    }

    boolean is(String errorCode) {
        return code.equals(errorCode);
    }

    /** Whether the same request may succeed in a moment. */
    boolean isPassing() {
        return !isFull()
                && !isNameTooLong()
                && (PASSING.contains(code) || status == 408 || status == 429 || (status >= 500 && status != 501));
    }

    /** A proxy may give up while the server goes on. Only the request to slow down says that nothing was done. */
    boolean leavesOutcomeOpen() {
        return isPassing() && status / 100 != 4 && !is("SlowDown");
    }

    /** Garage reports a name that its database LMDB cannot hold as an outage. Only the message tells the two apart. */
    private boolean isNameTooLong() {
        return document.text("Message").orElse("").contains("MDB_BAD_VALSIZE");
    }

    private boolean isFull() {
        return status == 507 || code.matches(".*(Quota|StorageFull|InsufficientStorage|InsufficientCapacity).*");
    }

    boolean isNotImplemented() {
        return status == 501 || is("NotImplemented");
    }

    /** Whether the server does not know the call, or denies it to this key. Other calls may work. */
    boolean isRefusedCall() {
        return isNotImplemented() || (status / 100 == 4 && !isPassing() && !is("NoSuchBucket"));
    }

    /** Whether other credentials could help. */
    boolean isOfCredentials() {
        return status == 401 || status == 403 || OF_THE_ACCESS_KEY.contains(code);
    }

    /** Whether one file may be the cause as well as the whole target: a policy can deny a prefix, and a server can fail at a name. */
    boolean isUnclear() {
        boolean isPlainRefusal = status == 400 || status == 405 || status == 409 || status == 422;
        boolean isDenied = status == 403 && (code.isEmpty() || is("AccessDenied"));
        return (isDenied || status == 500 || (isPlainRefusal && !isPassing()))
                && !OF_A_CONDITION.contains(code)
                && !OF_THE_FILE.contains(code)
                && !isFull()
                && !OF_THE_ACCESS_KEY.contains(code);
    }

    /** The region of the bucket, if the server names it. */
    Optional<String> region() {
        return headers.firstValue("x-amz-bucket-region")
                .or(() -> document.text("Region"))
                .filter(region -> region.matches("[A-Za-z0-9_-]{1,64}"));
    }

    /** The server's clock. */
    Optional<Instant> date() {
        return headers.firstValue("Date").flatMap(ErrorAnswer::parseDate);
    }

    /** How long the server asks to be left alone. */
    Duration retryAfter() {
        String text = headers.firstValue("Retry-After").orElse("");
        return Optional.ofNullable(Ints.tryParse(text))
                .map(Duration::ofSeconds)
                .or(() -> parseDate(text).flatMap(end -> date().map(now -> Duration.between(now, end))))
                .filter(pause -> !pause.isNegative())
                .orElse(Duration.ZERO);
    }

    static Optional<Instant> parseDate(String text) {
        try {
            return Optional.of(DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from));
        } catch (DateTimeException noDate) {
            return Optional.empty();
        }
    }

    /**
     * Returns the failure that {@link io.keplerfs.backup.site.Site} has for this answer. In doubt the target is at fault, because the
     * mirror then keeps its position.
     *
     * @param site names the bucket and its target
     */
    IOException explained(String site) {
        if (isFull()) {
            return UnavailableException.noSpace(site + " is full: " + getMessage(), this);
        } else if (status == 412 || OF_A_CONDITION.contains(code) || is("NoSuchUpload")) {
            return new PreconditionFailedException(site + " has changed meanwhile: " + getMessage(), this);
        } else if (is("InvalidObjectState")) {
            return new InvalidRequestException(archivedIn(site) + ": " + getMessage(), this);
        } else if (status == 407) {
            return new ForbiddenException(
                    "the proxy of " + site + " refuses the login. Give it in the field 'proxy': " + getMessage(), this);
        } else if (status == 413 || status == 414 || isNameTooLong() || OF_THE_FILE.contains(code)) {
            return asRefusedFile(site);
        } else if (is("NoSuchBucket")) {
            return new NotFoundException(
                    site + " does not exist. Create it there, with versioning: " + getMessage(), this);
        } else if (status / 100 == 3) {
            String advice = region().map(region -> "Give the target the url of the region " + region)
                    .orElse("Check the url of the target");
            return new UnavailableException(
                    site + " answers with a redirect, which a mirror does not follow. " + advice + ": " + getMessage(),
                    this);
        } else if (isOfCredentials()) {
            return new ForbiddenException(site + " refuses the access key: " + getMessage(), this);
        }
        return new UnavailableException(site + " is not available: " + getMessage(), retryAfter(), this);
    }

    InvalidRequestException asRefusedFile(String site) {
        return new InvalidRequestException(site + " refuses this file: " + getMessage(), this);
    }

    static String archivedIn(String site) {
        return "the object is archived in " + site + ". Restore it there first, as with 'aws s3api restore-object',"
                + " wait until it can be read, and repeat the call";
    }
}
