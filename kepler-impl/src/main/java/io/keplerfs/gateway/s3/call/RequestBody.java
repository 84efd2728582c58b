package io.keplerfs.gateway.s3.call;

import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.XmlSchema;
import io.keplerfs.gateway.s3.signature.VerifiedBody;
import io.keplerfs.gateway.web.WebExchange.Step;
import io.keplerfs.gateway.web.message.CollectedBody;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.text.Xml;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The body of a call. Confined to the event loop.
 *
 * <p>A handler whose operation has a body checks what it can. Then it asks for the body once, with {@link #bytes}, {@link #xml} or
 * {@link #stream}.
 */
public final class RequestBody {
    private final Call call;
    private @Nullable VerifiedBody verified;

    RequestBody(Call call) {
        this.call = call;
    }

    /** The checks of the body, and after its end its hashes. Refuses malformed claims. */
    public VerifiedBody verified() {
        if (verified == null) {
            verified = VerifiedBody.of(
                    call.request(), call.requester(), call.operation().body() != Operation.Body.NONE);
        }
        return verified;
    }

    /** Whether the content of an object is small enough for {@link #bytes}. Refuses a request without a length. */
    public boolean isSmall() {
        long length = requireLength();
        return length >= 0 && length <= call.context().server.limits().smallBytes();
    }

    /** Reads a document, or small content, into memory and verifies it. No body counts as an empty one. */
    public void bytes(Step<byte[]> next) {
        VerifiedBody checks = verified();
        Operation.Body kind = call.operation().body();
        long most =
                kind == Operation.Body.CONTENT ? call.context().server.limits().smallBytes() : kind.maxBytes();
        HttpRequest head = call.exchange().request();
        long length = HttpUtil.isTransferEncodingChunked(head) ? -1 : HttpUtil.getContentLength(head, 0L);
        if (length > most) {
            throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED
                    .because("the body has " + length + " bytes, allowed are " + most)
                    .withDetail("MaxMessageLengthBytes", most);
        }
        Consumer<byte[]> complete =
                bytes -> call.then(call.requireSameBucket(), same -> next.accept(checks.bytes(bytes)));
        CollectedBody body =
                length < 0 ? CollectedBody.upTo((int) most, complete) : new CollectedBody((int) length, complete);
        call.exchange().receive(body);
    }

    /** Reads the body as a document with this root. */
    public void xml(String root, Step<Xml> next) {
        bytes(bytes -> next.accept(XmlSchema.parse(bytes, root)));
    }

    /** The verified content, for the store. It throws before its end if a check fails. */
    public PushedStream stream() {
        verified().limitSize(0, call.operation().body().maxBytes());
        return verified().stream(raw());
    }

    /** The body as it comes, for a reader that decodes and verifies it itself. */
    public PushedStream raw() {
        requireLength();
        return new CheckedEnd(call.exchange().receivePiped(), call::requireSameBucket);
    }

    private long requireLength() {
        try {
            return call.exchange().bodyLength();
        } catch (RefusedRequestException refused) {
            throw Failures.explain(refused.problem());
        }
    }
}
