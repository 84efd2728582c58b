package io.keplerfs.client;

import io.keplerfs.base.wire.CrcTrailer;
import io.keplerfs.base.wire.NamedDigests;
import java.io.IOException;
import java.io.InputStream;
import okhttp3.MediaType;
import okhttp3.Request;
import okhttp3.RequestBody;
import okio.Buffer;
import org.jspecify.annotations.Nullable;

/** Base class for the content of a put. For one thread at a time. */
abstract class UploadBody extends RequestBody {
    /** Bytes that are read and sent at once. Progress is reported after each slice. */
    static final int SLICE_BYTES = 64 * 1024;

    /** From this size on the client waits for the gateway to accept the headers before it sends the body. */
    private static final long LARGE_BYTES = 1 << 20;

    private @Nullable IOException sourceFailure;

    /** Always null. The client sets the content type as a header, because OkHttp would refuse one that it cannot parse. */
    @Override
    public final @Nullable MediaType contentType() {
        return null;
    }

    /** Bytes of the content, -1 if unknown. */
    @Override
    public long contentLength() {
        return -1;
    }

    /** Names the CRC of a body that is in memory in {@code Content-Digest}. Any other body ends with a {@link CrcTrailer}. */
    static Request withChecksum(Request request) throws IOException {
        RequestBody body = request.body();
        if (body instanceof BodyWithNotes streamed) {
            return request.newBuilder()
                    .header(CrcTrailer.HEADER, streamed.trailerHeader())
                    .build();
        } else if (body instanceof BytesBody bytes) {
            return withDigest(request, bytes.array()).build();
        } else if (body == null || (body instanceof UploadBody upload && upload.isStreamed())) {
            return request;
        }

        Buffer buffer = new Buffer();
        body.writeTo(buffer);
        byte[] whole = buffer.readByteArray();
        return withDigest(request, whole)
                .method(request.method(), RequestBody.create(whole, body.contentType()))
                .build();
    }

    private static Request.Builder withDigest(Request request, byte[] body) {
        return request.newBuilder().header(NamedDigests.HEADER, NamedDigests.crc32cOf(body));
    }

    /** The part of this body that reads the caller's bytes. */
    UploadBody content() {
        return this;
    }

    /** Whether content of this length leaves at once, so that one deadline holds for its whole put. */
    static boolean isShort(long length) {
        return length >= 0 && length <= SLICE_BYTES;
    }

    /** Whether the content is read only while it is sent, so that its checksum must follow it. */
    boolean isStreamed() {
        return !isShort(contentLength());
    }

    final boolean mayBeLarge() {
        long length = content().contentLength();
        return length < 0 || length >= LARGE_BYTES;
    }

    /** True if the content can be sent from its start. */
    boolean canSendAgain() {
        return true;
    }

    /** The exception of the caller's own stream or file. Null if there was none. */
    final @Nullable IOException sourceFailure() {
        return sourceFailure;
    }

    /** Reads from the caller's own stream or file. */
    final int read(InputStream content, byte[] slice) throws IOException {
        try {
            return content.read(slice);
        } catch (IOException failure) {
            throw sourceFailed(failure);
        }
    }

    /** Remembers the failure, so that the gateway is not blamed for it. */
    final IOException sourceFailed(IOException failure) {
        sourceFailure = failure;
        return failure;
    }
}
