package io.keplerfs.gateway.s3.signature;

import com.google.common.primitives.Longs;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * What the head of a request says about its body. {@link VerifiedBody} checks it.
 *
 * @param payload value of {@code x-amz-content-sha256}: a hash, or how the body is framed
 * @param size of the content without its framing
 * @param md5 base64
 * @param algorithm of the checksum that the client wants to be stored
 * @param checksum its value, if that comes in a header
 * @param hasTrailer whether its value comes after the content
 */
record BodyClaims(
        String payload,
        OptionalLong size,
        Optional<String> md5,
        Optional<ChecksumAlgorithm> algorithm,
        Optional<String> checksum,
        boolean hasTrailer) {
    static final String PAYLOAD_HEADER = "x-amz-content-sha256";
    static final String UNSIGNED = "UNSIGNED-PAYLOAD";

    private static final String SIGNED_CHUNKS = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD";
    private static final Set<String> CHUNKED =
            Set.of(SIGNED_CHUNKS, SIGNED_CHUNKS + "-TRAILER", "STREAMING-UNSIGNED-PAYLOAD-TRAILER");
    private static final Pattern SHA256 = Pattern.compile("[0-9a-fA-F]{64}");
    private static final Pattern MD5 = Pattern.compile("[A-Za-z0-9+/]{22}==");

    BodyClaims {
        if (!payload.equals(UNSIGNED)
                && !CHUNKED.contains(payload)
                && !SHA256.matcher(payload).matches()) {
            throw (payload.contains("ECDSA") ? S3Error.NOT_IMPLEMENTED : S3Error.INVALID_ARGUMENT)
                    .because(PAYLOAD_HEADER + " must be a SHA-256 in hexadecimal digits, " + UNSIGNED + ", or one of "
                            + new TreeSet<>(CHUNKED));
        } else if (md5.isPresent() && !MD5.matcher(md5.get()).matches()) {
            throw S3Error.INVALID_DIGEST.because("Content-MD5 must be the base64 of 16 bytes");
        } else if (hasTrailer && !CHUNKED.contains(payload)) {
            throw S3Error.INVALID_REQUEST.because(
                    "x-amz-trailer needs a body in aws-chunked, and " + PAYLOAD_HEADER + " must say so");
        }
    }

    static BodyClaims of(S3Request request) {
        String payload = request.header(PAYLOAD_HEADER).orElse(UNSIGNED);
        // At the completion of an upload, a checksum in the head is that of the object.
        boolean isCompletion = request.method().equals("POST") && request.hasParameter("uploadId");
        Optional<ChecksumAlgorithm> inHead = isCompletion ? Optional.empty() : algorithmInHead(request);
        Optional<ChecksumAlgorithm> inTrailer = request.header("x-amz-trailer").map(BodyClaims::algorithmOfTrailer);
        if (inHead.isPresent() && inTrailer.isPresent()) {
            throw severalChecksums();
        }
        return new BodyClaims(
                payload,
                size(request, CHUNKED.contains(payload)),
                request.header("Content-MD5"),
                inHead.or(() -> inTrailer)
                        .or(() -> request.header("x-amz-sdk-checksum-algorithm").map(ChecksumAlgorithm::parse)),
                inHead.flatMap(algorithm -> request.header(algorithm.header())),
                inTrailer.isPresent());
    }

    private static Optional<ChecksumAlgorithm> algorithmInHead(S3Request request) {
        List<ChecksumAlgorithm> named = Arrays.stream(ChecksumAlgorithm.values())
                .filter(algorithm -> request.hasHeader(algorithm.header()))
                .toList();
        if (named.size() > 1) {
            throw severalChecksums();
        }
        return named.stream().findFirst();
    }

    private static ChecksumAlgorithm algorithmOfTrailer(String announced) {
        return ChecksumAlgorithm.ofHeader(announced)
                .orElseThrow(() -> S3Error.INVALID_REQUEST.because(
                        "x-amz-trailer must name one checksum such as x-amz-checksum-crc32, not '" + announced + "'"));
    }

    private static S3Exception severalChecksums() {
        return S3Error.INVALID_REQUEST.because("a request may have only one x-amz-checksum- header or trailer");
    }

    private static OptionalLong size(S3Request request, boolean chunked) {
        String name = chunked ? "x-amz-decoded-content-length" : "Content-Length";
        Optional<String> text = request.header(name);
        if (text.isEmpty() || (!chunked && request.hasHeader("Transfer-Encoding"))) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(text.map(Longs::tryParse)
                .filter(bytes -> bytes >= 0)
                .orElseThrow(() -> S3Error.INVALID_ARGUMENT.because(name + " must be a number of bytes")));
    }

    boolean isChunked() {
        return CHUNKED.contains(payload);
    }

    boolean hasSignedChunks() {
        return payload.startsWith(SIGNED_CHUNKS);
    }

    /** In hexadecimal digits. */
    Optional<String> sha256() {
        return isChunked() || payload.equals(UNSIGNED) ? Optional.empty() : Optional.of(payload);
    }
}
