package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.base.Throwables;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.s3.SigningKey;
import io.keplerfs.follow.targets.AnswerHeaders;
import io.keplerfs.follow.targets.TargetAnswer;
import io.keplerfs.follow.targets.TargetConnections.SourceException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.follow.targets.TargetStalledException;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.Xml;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import io.keplerfs.work.Backoff;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Signs the requests for one bucket with Signature V4, and repeats them after passing failures. It throws an {@link ErrorAnswer}, an
 * {@link UnavailableException} if there is no answer, or what the source of a body has thrown. Thread-safe.
 */
final class S3Sender {
    /** The follower goes on trying, with longer pauses. */
    static final int MAX_ATTEMPTS = 5;

    /** A page of 1,000 keys has up to 3 MB when they are encoded, and a table of 10,000 parts about as much. */
    static final int MAX_ANSWER_BYTES = 16 << 20;

    static final String STORAGE_CLASS = "x-amz-storage-class";

    /** This header is not signed, because Google's front end changes it. */
    static final String ACCEPT_ENCODING = "accept-encoding";

    /** If a server asks for more, the call fails, so that the status tells of it. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(20);

    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(200), LONGEST_PAUSE);

    /** Copying a large object or joining its parts takes minutes, and not every server sends blanks meanwhile. */
    private static final int STALLS_OF_A_POST = 10;

    /** Servers write keys with these references, which XML 1.0 forbids. It allows those of tabs and line breaks. */
    private static final Pattern CONTROL_REFERENCE =
            Pattern.compile("(?i)&#(x0*([0-8bcef]|1[0-9a-f]|fff[ef])|0*([0-8]|1[124-9]|2[0-9]|3[01]|6553[45]));");

    /** SeaweedFS 4.18 numbers a request with the nanoseconds since 1970, and four random bytes. */
    private static final Pattern REQUEST_OF_SEAWEED_FS = Pattern.compile("1[0-9A-F]{23}");

    /** Reads a successful answer. If it breaks off, the request is sent again. */
    interface Reader<T> {
        T read(TargetAnswer answer) throws IOException;
    }

    private final TargetLink link;
    private final S3Address address;
    private final String site;
    private final Duration stall;

    private final AtomicLong unansweredWrites = new AtomicLong();

    private volatile String region;
    private volatile String server = "";
    private volatile boolean isSeaweedFs;
    private volatile @Nullable Derived lastKey;

    /** How far the server's clock is ahead, once it has refused a request for that reason. */
    private volatile Duration skew = Duration.ZERO;

    S3Sender(TargetLink link, S3Address address, String site, Duration stall) {
        this.link = link;
        this.address = address;
        this.site = site;
        this.stall = stall;
        this.region = link.target().region().or(address::region).orElse("us-east-1");
    }

    /** The headers that say how to store a new object. Only the copy of a file may be archived, because the mirror reads all others. */
    Map<String, String> storageHeaders(boolean isCopy) {
        Target target = link.target();
        Map<String, String> headers = new TreeMap<>();
        target.encryption().ifPresent(value -> headers.put("x-amz-server-side-encryption", value));
        target.kmsKeyId().ifPresent(value -> headers.put("x-amz-server-side-encryption-aws-kms-key-id", value));
        target.storageClass().filter(any -> isCopy).ifPresent(value -> headers.put(STORAGE_CLASS, value));
        return headers;
    }

    /** The sender adds this to the name of each object. The parameters and the answer of a listing have whole names. */
    String folder() {
        return address.folder();
    }

    /** A sender for the names outside the folder. */
    S3Sender ofWholeBucket() {
        return new S3Sender(link, address.inFolder(""), site, stall);
    }

    /** What the server has last called itself. A proxy may change that, so only speed may depend on it. */
    String server() {
        return server;
    }

    /** Whether any answer has looked like one of SeaweedFS, also behind a proxy that gives its own name. A wrong yes costs only time. */
    boolean isSeaweedFs() {
        return isSeaweedFs;
    }

    @CanIgnoreReturnValue
    AnswerHeaders headers(SiteRequest request) throws IOException {
        return send(request, answer -> {
            bytes(answer);
            return answer.headers();
        });
    }

    /** Returns the document of the answer. A server may begin with the status 200, and then send an error or break off. */
    @CanIgnoreReturnValue
    Xml document(SiteRequest request, String... roots) throws IOException {
        return send(request, answer -> {
            Xml document = parse(bytes(answer));
            if (document.name().equals("Error")) {
                throw new ErrorAnswer(request, answer.statusCode(), answer.headers(), document);
            } else if (!List.of(roots).contains(document.name())) {
                throw new IOException("its answer is no " + roots[0] + " of S3");
            }
            return document;
        });
    }

    /** Returns the answer to a HEAD, also if it says that there is no such object. */
    TargetAnswer head(SiteRequest request) throws IOException {
        return send(request, answer -> {
            bytes(answer);
            return answer;
        });
    }

    /** For a request that only tidies up, and must not hold up the failure that has caused it. */
    void sendOnce(SiteRequest request) throws IOException {
        bytes(successful(request, link.credentials()));
    }

    static byte[] bytes(TargetAnswer answer) throws IOException {
        try (InputStream body = answer.body()) {
            byte[] bytes = body.readNBytes(MAX_ANSWER_BYTES + 1);
            if (bytes.length > MAX_ANSWER_BYTES) {
                throw new IOException("its answer has more than " + MAX_ANSWER_BYTES + " bytes");
            }
            return bytes;
        }
    }

    /** What is no XML becomes an element without a name. A character that XML lacks becomes {@link KeySpelling#LOST}. */
    static Xml parse(byte[] bytes) {
        try {
            String text = CONTROL_REFERENCE.matcher(new String(bytes, UTF_8)).replaceAll("" + KeySpelling.LOST);
            return Xml.parse(KeySpelling.inXml(text).getBytes(UTF_8));
        } catch (MalformedXmlException noDocument) {
            return Xml.of("");
        }
    }

    <T> T send(SiteRequest request, Reader<T> reader) throws IOException {
        try {
            return new Retry(MAX_ATTEMPTS, link.clock()::pauseCall, this::pauseAfter)
                    .call(() -> attempt(request, reader));
        } catch (FailedAttempt last) {
            throw last.failure instanceof ErrorAnswer ? last.failure : unavailable(request, last.failure);
        }
    }

    private <T> T attempt(SiteRequest request, Reader<T> reader) throws IOException {
        TargetCredentials key = link.credentials();
        try {
            return reader.read(successful(request, key));
        } catch (SourceException ofBody) {
            throw ofBody.failure();
        } catch (InterruptedIOException closing) {
            throw closing;
        } catch (IOException failure) {
            if (request.isWrite() && (!(failure instanceof ErrorAnswer error) || error.leavesOutcomeOpen())) {
                unansweredWrites.incrementAndGet();
            }
            throw new FailedAttempt(failure, key);
        }
    }

    /** See {@link io.keplerfs.backup.site.Site#unansweredWrites}. */
    long unansweredWrites() {
        return unansweredWrites.get();
    }

    /** The server or the way to it has failed, and not the source of the body or of the credentials. */
    private static final class FailedAttempt extends IOException {
        private static final long serialVersionUID = 1;
        private final IOException failure;
        private final transient TargetCredentials key;

        FailedAttempt(IOException failure, TargetCredentials key) {
            this.failure = failure;
            this.key = key;
        }
    }

    private Optional<Duration> pauseAfter(IOException thrown, int attempt) throws IOException {
        if (!(thrown instanceof FailedAttempt last) || last.failure instanceof TargetStalledException) {
            return Optional.empty();
        }
        if (!(last.failure instanceof ErrorAnswer error)) {
            return Optional.of(backoff(attempt));
        }
        if (error.isPassing() && error.retryAfter().compareTo(LONGEST_PAUSE) <= 0) {
            return Optional.of(error.retryAfter().plus(backoff(attempt)));
        }
        return learnFrom(error) || wereReplaced(last.key, error) ? Optional.of(Duration.ZERO) : Optional.empty();
    }

    /** Whether the credentials have expired on the way, and their successors are there. */
    private boolean wereReplaced(TargetCredentials used, ErrorAnswer error) throws IOException {
        return error.isOfCredentials() && !link.credentials().equals(used);
    }

    UnavailableException unavailable(SiteRequest request, IOException failure) {
        String reason = Throwables.getCausalChain(failure).stream().anyMatch(UnknownHostException.class::isInstance)
                ? "its host name is unknown"
                : failure instanceof ConnectException
                        ? "it takes no connection"
                        : Throwables.getCausalChain(failure).stream()
                                .map(Throwable::getMessage)
                                .filter(Objects::nonNull)
                                .findFirst()
                                .orElse(failure.toString());
        return new UnavailableException(
                site + " is not available" + link.throughProxy() + ": " + request.describe() + ": " + reason, failure);
    }

    /** Doubles with each attempt. Half of it is random, so that the requests that have failed together do not return together. */
    private Duration backoff(int attempt) {
        long nanos = PAUSES.after(attempt).toNanos();
        return Duration.ofNanos(nanos / 2 + link.random().nextLong(nanos / 2));
    }

    /** Returns whether the answer tells how to sign the request. */
    private boolean learnFrom(ErrorAnswer error) {
        if (error.is("RequestTimeTooSkewed") && error.date().isPresent()) {
            skew = Duration.between(link.clock().wall(), error.date().get());
            return true;
        }
        Optional<String> named =
                error.region().filter(any -> link.target().region().isEmpty());
        if (error.is("AuthorizationHeaderMalformed") && named.isPresent()) {
            region = named.get();
            return true;
        }
        return false;
    }

    private TargetAnswer successful(SiteRequest request, TargetCredentials key) throws IOException {
        TargetAnswer answer = once(request, key);
        server = answer.headers().firstValue("Server").orElse("");
        if (server.startsWith("SeaweedFS")
                || answer.headers()
                        .firstValue("x-amz-request-id")
                        .filter(REQUEST_OF_SEAWEED_FS.asMatchPredicate())
                        .isPresent()) {
            isSeaweedFs = true;
        }
        int status = answer.statusCode();
        boolean isHead = request.method().equals("HEAD");
        boolean isMarker = status == 405 && ObjectHead.isMarker(answer.headers());
        if (status / 100 == 2 || (isHead && (status == 404 || isMarker))) {
            return answer;
        }
        Xml document = parse(bytes(answer));
        if (isHead && (status == 400 || status == 403)) {
            // The answer to a HEAD has no document, so a GET asks for the reason.
            TargetAnswer second = once(request.withMethod("GET"), key);
            if (second.statusCode() / 100 == 2) {
                second.body().close();
            } else {
                document = parse(bytes(second));
            }
        }
        throw new ErrorAnswer(request, status, answer.headers(), document);
    }

    private TargetAnswer once(SiteRequest request, TargetCredentials key) throws IOException {
        Duration patience = request.copies()
                        || (request.method().equals("POST") && request.body().sizeBytes() > 0)
                ? stall.multipliedBy(STALLS_OF_A_POST)
                : stall;
        URI url = link.resolved(address.uri(request.name(), request.query()));
        try (InputStream body = open(request.body())) {
            Map<String, String> headers = signedHeaders(request, url.getRawAuthority(), key);
            return link.connections()
                    .send(request.method(), url, headers, body, request.body().sizeBytes(), patience);
        }
    }

    private static InputStream open(SiteRequest.Body body) throws SourceException {
        try {
            return body.opener().open();
        } catch (IOException failure) {
            throw new SourceException(failure);
        }
    }

    /** Returns all headers to send but Host, which comes from the URL. */
    Map<String, String> signedHeaders(SiteRequest request, String host, TargetCredentials key) {
        String time = SigningKey.TIME.format(link.clock().wall().plus(skew));
        String scope = time.substring(0, time.indexOf('T')) + "/" + region + "/s3/aws4_request";
        Map<String, String> headers = new TreeMap<>(request.headers());
        String accepted = headers.remove(ACCEPT_ENCODING);
        headers.put("host", host);
        if (!key.sessionToken().isEmpty()) {
            headers.put("x-amz-security-token", key.sessionToken());
        }
        headers.put("x-amz-content-sha256", request.body().sha256());
        headers.put("x-amz-date", time);
        headers.replaceAll((name, value) -> CharMatcher.is(' ').trimAndCollapseFrom(value, ' '));
        String names = String.join(";", headers.keySet());
        StringBuilder lines = new StringBuilder();
        headers.forEach(
                (name, value) -> lines.append(name).append(':').append(value).append('\n'));
        String canonical = String.join(
                "\n",
                request.method(),
                address.path(request.name()),
                request.query(),
                lines,
                names,
                request.body().sha256());
        String signature = signingKey(key.secret(), scope).sign(SigningKey.stringToSign(time, scope, canonical));
        headers.remove("host");
        if (accepted != null) {
            headers.put(ACCEPT_ENCODING, accepted);
        }
        headers.put(
                "authorization",
                SigningKey.ALGORITHM + " Credential=" + key.accessKeyId() + "/" + scope + ", SignedHeaders=" + names
                        + ", Signature=" + signature);
        return headers;
    }

    /** No record, whose text would show the secret. */
    private static final class Derived {
        final String secret;
        final SigningKey key;

        Derived(String secret, String scope) {
            this.secret = secret;
            this.key = SigningKey.derive(secret, scope);
        }
    }

    /** Deriving a key costs several times as much as signing with it. */
    private SigningKey signingKey(String secret, String scope) {
        Derived last = lastKey;
        if (last == null || !last.secret.equals(secret) || !last.key.scope().equals(scope)) {
            last = new Derived(secret, scope);
            lastKey = last;
        }
        return last.key;
    }
}
