package io.keplerfs.gateway.web.message;

import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.util.List;

/** Refuses requests that break HTTP/1.1 (RFC 9112). Their connection is closed, because the end of the request is unknown. */
public final class RequestValidator {
    private RequestValidator() {}

    public static void check(HttpRequest head) throws RefusedRequestException {
        checkParsed(head.decoderResult());
        HttpVersion version = head.protocolVersion();
        if (version.majorVersion() != 1) {
            throw new RefusedRequestException(Problem.notSupported(
                    HttpResponseStatus.HTTP_VERSION_NOT_SUPPORTED,
                    "HTTP version " + version.majorVersion() + " is not supported. Use HTTP/1.1"));
        }
        int hosts = head.headers().getAll(HttpHeaderNames.HOST).size();
        if (hosts > 1 || (hosts == 0 && version.minorVersion() > 0)) {
            throw RefusedRequestException.invalid(
                    "the request has " + hosts + " Host headers. HTTP/1.1 needs exactly one");
        }
        checkTransferCoding(head);
        if (head.headers().contains("Sec-WebSocket-Key1")) {
            // Netty would take the next 8 bytes as a body, and a proxy would not.
            throw RefusedRequestException.invalid("Sec-WebSocket-Key1 is not supported");
        }
    }

    /** Refuses what RFC 9110 allows a server to refuse. S3 ignores it instead. */
    public static void checkExpectation(HttpRequest head) throws RefusedRequestException {
        String expected = head.headers().get(HttpHeaderNames.EXPECT);
        if (expected != null && !expected.trim().equalsIgnoreCase("100-continue")) {
            throw new RefusedRequestException(new Problem(
                    HttpResponseStatus.EXPECTATION_FAILED,
                    "expectation-failed",
                    "Expectation failed",
                    "Expect is '" + RequestText.printable(expected) + "'. Only 100-continue is supported"));
        }
    }

    private static void checkParsed(DecoderResult parsed) throws RefusedRequestException {
        if (parsed.isSuccess()) {
            return;
        }
        if (parsed.cause() instanceof TooLongHttpLineException) {
            throw new RefusedRequestException(Problem.tooLarge(
                    HttpResponseStatus.REQUEST_URI_TOO_LONG,
                    "the request line is longer than " + GatewayLimits.REQUEST_LINE_BYTES + " bytes"));
        } else if (parsed.cause() instanceof TooLongHttpHeaderException) {
            throw new RefusedRequestException(Problem.tooLarge(
                    HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
                    "the headers are longer than " + GatewayLimits.HEADER_BYTES
                            + " bytes. Put larger values into a file"));
        }
        throw RefusedRequestException.invalid("the request is not HTTP: "
                + RequestText.printable(String.valueOf(parsed.cause().getMessage())));
    }

    /** Refuses other codings, because the encoded bytes would be stored as the file. */
    private static void checkTransferCoding(HttpRequest head) throws RefusedRequestException {
        List<String> codings = head.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING);
        if (!codings.isEmpty() && (codings.size() > 1 || !codings.get(0).trim().equalsIgnoreCase("chunked"))) {
            throw new RefusedRequestException(Problem.notSupported(
                    HttpResponseStatus.NOT_IMPLEMENTED,
                    "Transfer-Encoding is '" + RequestText.printable(String.join(", ", codings))
                            + "'. Only chunked is supported"));
        }
    }
}
