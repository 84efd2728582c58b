package io.keplerfs.gateway.s3.multipart;

import io.keplerfs.PartInfo;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.PartTag;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import java.util.List;
import java.util.Optional;

/** What the head of a completion says about the checksum of the object. */
record ChecksumClaim(Optional<Checksum> value, Optional<String> type) {
    static ChecksumClaim of(S3Request request) {
        return new ChecksumClaim(Checksum.claimedBy(request), request.header(Checksum.PREFIX + "type"));
    }

    /**
     * Returns the checksum of the object, or refuses the claim. An upload that has asked for none gets that of its whole content if all
     * parts have the same kind of CRC.
     */
    Optional<Checksum> checksumOf(List<PartInfo> parts, MultipartUpload upload, Encryption encryption) {
        List<Checksum.OfPart> known = parts.stream()
                .flatMap(part ->
                        PartTag.of(part)
                                .checksum(encryption)
                                .map(one -> new Checksum.OfPart(one, part.sizeBytes()))
                                .stream())
                .toList();
        boolean alike = known.size() == parts.size()
                && known.stream()
                                .map(part -> part.checksum().algorithm())
                                .distinct()
                                .count()
                        == 1;
        Optional<Checksum> checksum = alike
                ? upload.checksumType().or(() -> fittingType(known)).map(kind -> Checksum.ofParts(kind, known))
                : Optional.empty();
        // Without an algorithm and a value, a type claims nothing.
        if (value.isPresent() || upload.algorithm().isPresent()) {
            check(checksum);
        }
        return checksum;
    }

    private Optional<Checksum.Type> fittingType(List<Checksum.OfPart> parts) {
        boolean combines = parts.get(0).checksum().algorithm().combines();
        if (value.filter(claimed -> !combines
                        || Checksum.ofParts(Checksum.Type.COMPOSITE, parts).matches(claimed.value()))
                .isPresent()) {
            return Optional.of(Checksum.Type.COMPOSITE);
        }
        return combines ? Optional.of(Checksum.Type.FULL_OBJECT) : Optional.empty();
    }

    /** For a completion that has succeeded before. Only a value can tell that the client means another object. */
    void checkRepetition(Optional<Checksum> ofObject) {
        if (value.isPresent()) {
            check(ofObject);
        }
    }

    /** A claim that cannot be checked is refused too. */
    private void check(Optional<Checksum> actual) {
        if (value.isPresent() && !value.map(Checksum::algorithm).equals(actual.map(Checksum::algorithm))) {
            throw S3Error.INVALID_REQUEST.because("the parts give no checksum of "
                    + value.get().algorithm() + ". Name that algorithm when you create the upload");
        } else if (type.isPresent()
                && actual.filter(one -> one.type().name().equalsIgnoreCase(type.get()))
                        .isEmpty()) {
            throw S3Error.BAD_DIGEST.because("the upload was not created with the checksum type " + type.get());
        }
        value.ifPresent(claimed -> actual.orElseThrow().require(claimed.value()));
    }
}
