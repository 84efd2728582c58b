package io.keplerfs.gateway.s3.signature;

import com.google.common.collect.Maps;
import com.google.common.primitives.Longs;
import io.keplerfs.base.wire.NamedDigests;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import java.util.List;
import java.util.Map;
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
 * @param digests the lines of {@code Content-Digest} and its siblings by header, if the operation takes a body
 * @param algorithm of the checksum that the client wants to be stored
 * @param checksum its value, if that comes in a header
 * @param hasTrailer whether its value comes after the content
 */
record BodyClaims(
        String payload,
        OptionalLong size,
        Optional<String> md5,
        Map<String, List<String>> digests,
        Optional<ChecksumAlgorithm> algorithm,
        Optional<String> checksum,
        boolean hasTrailer) {
    static final String PAYLOAD_HEADER = "x-amz-content-sha256";
    static final String UNSIGNED = "UNSIGNED-PAYLOAD";

    private static final String SDK_ALGORITHM = "x-amz-sdk-checksum-algorithm";
    private static final String DECODED_LENGTH = "x-amz-decoded-content-length";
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

    static BodyClaims of(S3Request request, boolean takesBody) {
        String payload = single(request, PAYLOAD_HEADER).orElse(UNSIGNED);
        // At the completion of an upload, a checksum in the head is that of the object.
        boolean isCompletion = request.method().equals("POST") && request.hasParameter("uploadId");
        Optional<Checksum> inHead = isCompletion ? Optional.empty() : Checksum.claimedBy(request);
        Optional<ChecksumAlgorithm> inTrailer = single(request, "x-amz-trailer").map(BodyClaims::algorithmOfTrailer);
        if (inHead.isPresent() && inTrailer.isPresent()) {
            throw S3Error.INVALID_REQUEST.because("a request may have only one x-amz-checksum- header or trailer");
        }
        if (inTrailer.isPresent()
                && single(request, SDK_ALGORITHM)
                        .filter(named -> !named.equalsIgnoreCase(inTrailer.get().name()))
                        .isPresent()) {
            throw S3Error.INVALID_REQUEST.because(
                    SDK_ALGORITHM + " must name the checksum that x-amz-trailer announces, which is "
                            + inTrailer.get().name());
        }
        Optional<ChecksumAlgorithm> sent = inHead.map(Checksum::algorithm).or(() -> inTrailer);
        return new BodyClaims(
                payload,
                size(request, CHUNKED.contains(payload)),
                single(request, NamedDigests.MD5_HEADER),
                takesBody ? Maps.toMap(NamedDigests.DICTIONARIES, request.headers()::getAll) : Map.of(),
                isCompletion ? sent : algorithm(request, sent),
                inHead.map(Checksum::value),
                inTrailer.isPresent());
    }

    /** A second line with another value would be a claim that nobody checks. */
    private static Optional<String> single(S3Request request, String name) {
        if (Set.copyOf(request.headers().getAll(name)).size() > 1) {
            throw S3Error.INVALID_REQUEST.because("a request may have only one " + name);
        }
        return request.header(name);
    }

    /** A request may ask for a checksum that it does not know. One that it sends in a header outweighs the name. */
    private static Optional<ChecksumAlgorithm> algorithm(S3Request request, Optional<ChecksumAlgorithm> sent) {
        return sent.or(() -> single(request, SDK_ALGORITHM)
                .or(() -> single(request, Checksum.PREFIX + "algorithm"))
                .map(ChecksumAlgorithm::parse));
    }

    private static ChecksumAlgorithm algorithmOfTrailer(String announced) {
        return ChecksumAlgorithm.ofHeader(announced)
                .orElseThrow(() -> S3Error.INVALID_REQUEST.because(
                        "x-amz-trailer must name one checksum such as x-amz-checksum-crc32, not '" + announced + "'"));
    }

    private static OptionalLong size(S3Request request, boolean chunked) {
        boolean decoded = chunked || request.hasHeader(DECODED_LENGTH);
        String name = decoded ? DECODED_LENGTH : "Content-Length";
        Optional<String> text = single(request, name);
        if (text.isEmpty() || (!decoded && request.hasHeader("Transfer-Encoding"))) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(text.map(Longs::tryParse)
                .filter(bytes -> bytes >= 0)
                .orElseThrow(() -> S3Error.INVALID_ARGUMENT.because(name + " must be a number of bytes")));
    }

    /** Begins a check of the {@link #digests}. */
    NamedDigests checkOfDigests() {
        try {
            return new NamedDigests(header -> digests.getOrDefault(header, List.of()));
        } catch (IllegalArgumentException malformed) {
            throw new S3Exception(S3Error.INVALID_DIGEST, String.valueOf(malformed.getMessage()), malformed);
        }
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
