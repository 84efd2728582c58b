package io.keplerfs.gateway.s3.object;

import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.gateway.s3.bucket.BucketLifecycle;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.EncryptionHeaders;
import io.keplerfs.gateway.s3.encryption.PartTag;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.ByteRange;
import io.keplerfs.text.HttpDate;
import io.keplerfs.text.RangeRequest;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Serves one GetObject or HeadObject, after the object was found and the caller may have it. */
public final class ObjectRead {
    private final Call call;
    private final S3Request request;
    private final ObjectName name;
    /** Empty for a HEAD that names no part. */
    private final Optional<FileSnapshot> stored;

    private final FileInfo object;
    private final ObjectConditions conditions;

    /**
     * The bytes that a request asks for.
     *
     * @param partial whether the answer names them in Content-Range
     * @param part if the request names one of a multipart object
     * @param parts how many the object has. Zero unless the request names one
     */
    private record Selection(ByteRange range, boolean partial, Optional<PartTag> part, int parts) {
        Selection(ByteRange range, boolean partial) {
            this(range, partial, Optional.empty(), 0);
        }
    }

    public ObjectRead(Call call, ObjectName name, FileSnapshot stored) {
        this(call, name, stored.info(), Optional.of(stored));
    }

    private ObjectRead(Call call, ObjectName name, FileInfo object, Optional<FileSnapshot> stored) {
        this.call = call;
        this.request = call.request();
        this.name = name;
        this.stored = stored;
        this.object = object;
        this.conditions = new ObjectConditions(request, "", object);
    }

    /** A search for the object that has begun. The client learns nothing of it before {@link #answer}. */
    public record Begun(Call call, CompletableFuture<Supplier<ObjectRead>> found) {
        public BucketInfo bucket() {
            return call.bucketInfo();
        }

        public void answer() {
            call.then(found, read -> read.get().answer());
        }
    }

    public static void serve(Call call) {
        begin(call).answer();
    }

    public static Begun begin(Call call) {
        ObjectName name = ObjectName.of(call);
        if (call.request().method().equals("HEAD") && !call.request().hasParameter(PartNumber.PARAMETER)) {
            return new Begun(
                    call,
                    name.head(call.permissions())
                            .thenApply(object -> () -> new ObjectRead(call, name, object, Optional.empty())));
        }
        return new Begun(
                call, name.open(call.permissions()).thenApply(stored -> () -> new ObjectRead(call, name, stored)));
    }

    /** A read may bring the key of the client, but cannot ask for encryption. */
    static Encryption encryptionOf(FileInfo object, Call call) {
        if (call.request().hasHeader(EncryptionHeaders.ALGORITHM_HEADER)) {
            throw S3Exception.invalidArgument(
                    EncryptionHeaders.ALGORITHM_HEADER,
                    call.request().header(EncryptionHeaders.ALGORITHM_HEADER).orElseThrow(),
                    EncryptionHeaders.ALGORITHM_HEADER + " belongs to writes, not to reads");
        }
        return call.context().encryptionKeys.open(object.notes(), EncryptionHeaders.ofCustomer(call.request()));
    }

    public void answer() {
        if (!request.hasParameter(PartNumber.PARAMETER)) {
            answer(this::range);
        } else if (request.hasHeader("Range")) {
            throw S3Error.INVALID_REQUEST.because("a request may have Range or partNumber, but not both");
        } else {
            int number = PartNumber.of(request);
            call.then(
                    ObjectPart.allOf(call, stored.orElseThrow()).thenApply(parts -> part(parts, number)),
                    part -> answer(() -> part));
        }
    }

    /** @param selection asked last, because a failed condition comes before an invalid range */
    private void answer(Supplier<Selection> selection) {
        Encryption encryption = encryptionOf(object, call);
        conditions.requireExpected();
        if (conditions.isKnownToClient()) {
            call.answer(notModified());
            return;
        }
        Selection selected = selection.get();
        send(head(selected, encryption), selected.range, encryption);
    }

    /** For the error page of a website, to which no condition and no range applies. */
    public void answerWhole(HttpResponseStatus status) {
        Encryption encryption = encryptionOf(object, call);
        Reply head = Reply.empty(status);
        ObjectHeaders.describe(object, head.headers());
        send(head, whole(), encryption);
    }

    private void send(Reply head, ByteRange range, Encryption encryption) {
        if (request.method().equals("HEAD")) {
            call.answer(head.withContentLength(range.length()));
        } else {
            call.then(
                    ObjectPart.decrypt(call, stored.orElseThrow(), range, encryption),
                    plain -> call.exchange().sendObject(head, plain, range));
        }
    }

    /** Counts the parts from 1 without gaps, whatever their numbers were. Clients ask for each up to x-amz-mp-parts-count. */
    private Selection part(List<ObjectPart> parts, int number) {
        int count = Math.max(1, parts.size());
        if (number > count) {
            throw S3Error.INVALID_PART_NUMBER
                    .because("the object has the parts 1 to " + count + ", not " + number)
                    .withDetail("PartNumberRequested", number)
                    .withDetail("ActualPartCount", count);
        } else if (parts.isEmpty()) {
            return new Selection(whole(), object.sizeBytes() > 0);
        }
        ObjectPart part = parts.get(number - 1);
        return new Selection(part.range(), true, Optional.of(part.tag()), count);
    }

    /** S3 answers several ranges with the whole object. */
    private Selection range() {
        String header = request.header("Range")
                .filter(text -> !text.contains(",") && conditions.allowsRange())
                .orElse(null);
        RangeRequest asked = RangeRequest.parse(header, object.sizeBytes());
        if (asked.partial() && asked.ranges().isEmpty()) {
            throw S3Error.INVALID_RANGE
                    .because("the range lies outside the " + object.sizeBytes() + " bytes of the object")
                    .withDetail("RangeRequested", String.valueOf(header))
                    .withDetail("ActualObjectSize", object.sizeBytes())
                    .withHeader("Content-Range", "bytes */" + object.sizeBytes());
        }
        return new Selection(asked.partial() ? asked.ranges().get(0) : whole(), asked.partial());
    }

    private ByteRange whole() {
        return new ByteRange(0, object.sizeBytes());
    }

    private Reply notModified() {
        Reply reply = identified(HttpResponseStatus.NOT_MODIFIED);
        ObjectHeaders.describeCaching(object.notes(), reply.headers());
        return reply;
    }

    private Reply identified(HttpResponseStatus status) {
        Reply reply = Reply.empty(status);
        reply.headers()
                .set("ETag", ETag.quoted(object, call.bucketInfo()))
                .set("Last-Modified", HttpDate.format(object.modifiedAt()));
        return name.identify(object, reply);
    }

    private Reply head(Selection selected, Encryption encryption) {
        Reply reply = identified(selected.partial ? HttpResponseStatus.PARTIAL_CONTENT : HttpResponseStatus.OK);
        HttpHeaders headers = reply.headers().set("Accept-Ranges", "bytes");
        ObjectHeaders.describe(object, headers);
        encryption.describe(headers);
        Tagging.describe(call, object.notes(), headers);
        ObjectLock.describe(call, object.notes(), headers);
        BucketLifecycle.describe(call, object, headers);
        overrides().forEach(headers::set);
        if (selected.partial) {
            headers.set("Content-Range", selected.range.contentRange(object.sizeBytes()));
        }
        if (selected.parts > 0) {
            headers.set("x-amz-mp-parts-count", selected.parts);
        }
        if (request.header("x-amz-checksum-mode")
                .filter("ENABLED"::equalsIgnoreCase)
                .isPresent()) {
            encryption
                    .checksumIn(object.notes())
                    .ifPresent(whole -> checksumOf(selected, whole, encryption)
                            .ifPresent(checksum -> ObjectHeaders.describeChecksum(checksum, whole.type(), headers)));
        }
        return reply;
    }

    /** SDKs compare the checksum with the bytes that they get. So a range has none. */
    private Optional<Checksum> checksumOf(Selection selected, Checksum whole, Encryption encryption) {
        return selected.part.isPresent()
                ? selected.part.get().checksum(encryption)
                : Optional.of(whole).filter(unused -> selected.range.equals(whole()));
    }

    /** With them, anybody could turn a public object into a web page. */
    private Map<String, String> overrides() {
        Map<String, String> overrides = ObjectHeaders.overrides(request);
        if (!overrides.isEmpty() && call.requester().isAnonymous()) {
            throw S3Error.INVALID_REQUEST.because("only a signed request may have parameters response-...");
        }
        return overrides;
    }
}
