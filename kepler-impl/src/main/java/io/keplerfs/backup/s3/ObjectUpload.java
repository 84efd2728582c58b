package io.keplerfs.backup.s3;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.math.LongMath;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.io.InputStream;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/** Writes and deletes objects. It holds no part in memory: it reads each once for its hashes, and once to send it. Thread-safe. */
final class ObjectUpload {
    static final int MAX_PARTS = 10_000;
    private static final long MAX_PART_BYTES = 5L << 30;

    /** One request may copy 5 GiB, which are so many parts of the usual size. Google copies no parts. */
    private static final int PARTS_OF_ONE_COPY = 80;

    private static final int BUFFER_BYTES = 32 << 10;

    /** No upload to this name is ever completed. */
    private static final String TRIAL = Site.OWN_PREFIX + "trial";

    private interface Write {
        void send(SiteRequest request) throws IOException;
    }

    /** Fills one part, and returns its ETag. */
    private interface PartWrite {
        String send(SiteRequest part, long offset, long length) throws IOException;
    }

    private final S3Sender sender;
    private final String bucket;
    private final long leastPartBytes;

    /** The kinds of conditions that the server has called not implemented, such as {@code DELETE if-match}. */
    private final Set<String> lacking = ConcurrentHashMap.newKeySet();

    ObjectUpload(S3Sender sender, String bucket, long leastPartBytes) {
        this.sender = sender;
        this.bucket = bucket;
        this.leastPartBytes = leastPartBytes;
    }

    /** All parts but the last have this size, as some servers demand. */
    static long partBytes(long sizeBytes, long leastPartBytes) throws InvalidRequestException {
        long partBytes = Math.max(leastPartBytes, LongMath.divide(sizeBytes, MAX_PARTS, RoundingMode.CEILING));
        if (partBytes > MAX_PART_BYTES) {
            throw new InvalidRequestException("an object of S3 can have 10,000 parts of 5 GiB, and the file is larger");
        }
        return partBytes;
    }

    /** @param seen the ETag that the object must have, or empty if there must be none */
    void put(String name, Origin origin, Site.Content content, Optional<String> seen) throws IOException {
        long partBytes = partBytes(content.sizeBytes(), leastPartBytes);
        Map<String, String> headers = headersOf(name, origin, content.description());
        if (content.sizeBytes() <= partBytes) {
            SiteRequest put = SiteRequest.of("PUT", name).withHeaders(headers);
            onCondition(withRange(put, content, 0, content.sizeBytes()), seen, sender::headers);
        } else {
            inParts(name, headers, content.sizeBytes(), partBytes, seen, sending(content));
        }
    }

    /**
     * Replaces the object that has this ETag, and lets the server copy the parts that lie within its first bytes. These bytes are divided
     * evenly, because no part but the last may be small, and R2 demands one size for all of them.
     *
     * @return the number of bytes that were sent
     */
    long extend(String name, String seen, long sharedBytes, Origin origin, Site.Content content) throws IOException {
        long sizeBytes = content.sizeBytes();
        long copiedParts = LongMath.divide(sharedBytes, partBytes(sizeBytes, leastPartBytes), RoundingMode.CEILING);
        long partBytes = partBytes(sizeBytes, sharedBytes / copiedParts);
        long copiedBytes = sharedBytes - sharedBytes % partBytes;
        Map<String, String> headers = headersOf(name, origin, content.description());
        inParts(name, headers, sizeBytes, partBytes, Optional.of(seen), (part, offset, length) -> {
            // Some servers ignore the condition of a copy, and that of the upload too.
            if (offset == copiedBytes
                    && !ObjectHead.of(sender, name, Optional.empty()).etag().equals(seen)) {
                throw new PreconditionFailedException("the object has changed while the server copied it");
            }
            return (offset < copiedBytes ? copying(name, seen) : sending(content)).send(part, offset, length);
        });
        return sizeBytes - copiedBytes;
    }

    private PartWrite sending(Site.Content content) {
        return (part, offset, length) -> sender.headers(withRange(part, content, offset, length))
                .firstValue("ETag")
                .orElse("");
    }

    private PartWrite copying(String name, String seen) {
        return (part, offset, length) -> {
            SiteRequest copy = part.withHeaders(asSource(name, seen))
                    .withHeader("x-amz-copy-source-range", "bytes=" + offset + "-" + (offset + length - 1));
            return sender.document(copy, "CopyPartResult").text("ETag").orElse("");
        };
    }

    private Map<String, String> asSource(String name, String seen) {
        return Map.of(
                SiteRequest.COPY_SOURCE,
                "/" + bucket + "/" + PercentEncoding.PATH.encode(sender.folder() + name),
                "x-amz-copy-source-if-match",
                seen);
    }

    /** Replaces the headers of an object that has this ETag. */
    void copyOntoItself(String name, String seen, long sizeBytes, Origin origin, Site.Description description)
            throws IOException {
        Map<String, String> headers = headersOf(name, origin, description);
        if (sizeBytes <= PARTS_OF_ONE_COPY * leastPartBytes) {
            SiteRequest copy = SiteRequest.of("PUT", name)
                    .withHeaders(headers)
                    .withHeaders(asSource(name, seen))
                    .withHeader("x-amz-metadata-directive", "REPLACE");
            onCondition(copy, Optional.of(seen), request -> sender.document(request, "CopyObjectResult"));
        } else {
            inParts(
                    name,
                    headers,
                    sizeBytes,
                    partBytes(sizeBytes, leastPartBytes),
                    Optional.of(seen),
                    copying(name, seen));
        }
    }

    private Map<String, String> headersOf(String name, Origin origin, Site.Description description) throws IOException {
        Map<String, String> headers = new HashMap<>(sender.storageHeaders(isCopy(name)));
        headers.put(ObjectHead.ORIGIN, origin.toTextWithoutStamp());
        origin.stamp().ifPresent(stamp -> headers.put(ObjectHead.STAMP, stamp.toText()));
        headers.put(DescriptionHeader.NAME, new DescriptionHeader(sender).store(name, description));
        // This header only serves other readers of the copy. SeaweedFS would make a folder of some types.
        String type = description.contentType();
        boolean isPlainType = type.matches("[!-~][ -~]{0,200}") && !type.contains("directory");
        headers.put("content-type", isPlainType ? type : "application/octet-stream");
        return headers;
    }

    private static boolean isCopy(String name) {
        return EscapedNames.hashIn(name).isPresent()
                || SiteKeys.ofFile(EscapedNames.keyOf(name).orElse(name)).isPresent();
    }

    /** Writes an object that is no copy, and returns its ETag. */
    String replace(SiteRequest put, Optional<String> seen) throws IOException {
        AtomicReference<String> etag = new AtomicReference<>();
        onCondition(put, seen, request -> etag.set(new ObjectHead(200, sender.headers(request)).etag()));
        return Objects.requireNonNull(etag.get());
    }

    void delete(String name, String seen) throws IOException {
        onCondition(SiteRequest.of("DELETE", name), Optional.of(seen), sender::headers);
    }

    private void inParts(
            String name,
            Map<String, String> headers,
            long sizeBytes,
            long partBytes,
            Optional<String> seen,
            PartWrite write)
            throws IOException {
        SiteRequest upload = begin(name, headers);
        try {
            List<Xml> parts = new ArrayList<>();
            for (long offset = 0; offset < sizeBytes; offset += partBytes) {
                int number = parts.size() + 1;
                String etag = write.send(part(upload, number), offset, Math.min(partBytes, sizeBytes - offset));
                parts.add(Xml.of("Part").with("PartNumber", number).with("ETag", etag));
            }
            onCondition(
                    upload.withHeader("content-type", "application/xml")
                            .withBody(Xml.of("CompleteMultipartUpload", parts).toDocument()),
                    seen,
                    request -> sender.document(request, "CompleteMultipartUploadResult"));
        } catch (IOException | RuntimeException failure) {
            abort(upload, failure);
            throw failure;
        }
    }

    /** Returns a POST that names the new upload. */
    private SiteRequest begin(String name, Map<String, String> headers) throws IOException {
        SiteRequest post = SiteRequest.of("POST", name);
        SiteRequest request = post.withParameter("uploads", "").withHeaders(headers);
        String id = sender.document(request, "InitiateMultipartUploadResult")
                .text("UploadId")
                .orElseThrow(() -> sender.unavailable(request, new IOException("it has given an upload no id")));
        return post.withParameter("uploadId", id);
    }

    private static SiteRequest part(SiteRequest upload, int number) {
        return upload.withMethod("PUT").withParameter("partNumber", Integer.toString(number));
    }

    /** The parts of an open upload cost money, and no listing of objects shows them. So this also runs after an interrupt. */
    private void abort(SiteRequest upload, Exception failure) {
        boolean wasInterrupted = Thread.interrupted();
        try {
            sender.sendOnce(upload.withMethod("DELETE"));
        } catch (IOException left) {
            failure.addSuppressed(left);
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Whether the server takes bytes under a harmless name. This leaves no object and no version. */
    boolean takesOtherFiles(ErrorAnswer doubt) {
        try {
            SiteRequest upload = beginTrial();
            try {
                sender.headers(part(upload, 1).withBody(new byte[1]));
                return true;
            } finally {
                abort(upload, doubt);
            }
        } catch (IOException refusedToo) {
            return false;
        }
    }

    /** Fails if the server refuses the beginning of an upload. A server without multipart uploads may still take small files. */
    void tryWriting() throws IOException {
        try {
            abort(beginTrial(), new IOException("an upload without parts is left, which costs nothing"));
        } catch (ErrorAnswer error) {
            if (!error.isNotImplemented() || !sender.storageHeaders(true).isEmpty()) {
                throw error;
            }
        }
    }

    /** A storage class goes only with the name of a copy. */
    private SiteRequest beginTrial() throws IOException {
        Map<String, String> headers = sender.storageHeaders(true);
        return begin(headers.containsKey(S3Sender.STORAGE_CLASS) ? SiteKeys.ofCopy(TRIAL) : TRIAL, headers);
    }

    @SuppressWarnings("deprecation") // S3 asks for MD5
    private static SiteRequest withRange(SiteRequest request, Site.Content content, long offset, long length)
            throws IOException {
        Hasher md5 = Hashing.md5().newHasher();
        Hasher sha256 = Hashing.sha256().newHasher();
        byte[] buffer = new byte[(int) Math.min(length + 1, BUFFER_BYTES)];
        try (InputStream bytes = content.peek(offset, length)) {
            for (int count = bytes.read(buffer); count >= 0; count = bytes.read(buffer)) {
                md5.putBytes(buffer, 0, count);
                sha256.putBytes(buffer, 0, count);
            }
        }
        return request.withBody(
                new SiteRequest.Body(length, sha256.hash().toString(), () -> content.stream(offset, length)),
                md5.hash());
    }

    /** Some servers refuse a condition as unknown, and some call a true one false. They get the request without it. */
    private void onCondition(SiteRequest request, Optional<String> seen, Write write) throws IOException {
        String header = seen.isPresent() ? "if-match" : "if-none-match";
        String kind = (request.copies() ? "COPY" : request.method()) + " " + header;
        if (lacking.contains(kind)) {
            write.send(request);
            return;
        }
        try {
            write.send(request.withHeader(header, seen.orElse("*")));
        } catch (ErrorAnswer error) {
            boolean isUnknown = error.isNotImplemented() || error.is("InvalidArgument");
            if (error.status() != 412 && !isUnknown) {
                throw error;
            }
            ObjectHead now = ObjectHead.of(sender, request.name(), Optional.empty());
            if (!seen.equals(now.exists() ? Optional.of(now.etag()) : Optional.empty())) {
                throw new PreconditionFailedException("the object has changed meanwhile: " + error.getMessage(), error);
            }
            write.send(request);
            // Only this success shows that the server has refused the condition, and no other header.
            if (isUnknown) {
                lacking.add(kind);
            }
        }
    }
}
