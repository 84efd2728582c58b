package io.keplerfs.gateway.s3.multipart;

import com.google.common.collect.Maps;
import io.keplerfs.PartInfo;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.PartTag;
import io.keplerfs.gateway.s3.object.ObjectPart;
import io.keplerfs.gateway.s3.object.PartNumber;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.Xml;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The parts that CompleteMultipartUpload lists.
 *
 * @param byNumber at least one
 */
record ChosenParts(SortedMap<Integer, Choice> byNumber) {
    private static final Pattern HEX = Pattern.compile("[0-9a-f]{32}|[0-9a-f]{64}");

    /** @param checksums all that the client names */
    record Choice(String etag, List<Checksum> checksums) {
        static Choice of(Xml part) {
            return new Choice(
                    ETag.unquoted(part.required("ETag").text().strip()),
                    Arrays.stream(ChecksumAlgorithm.values())
                            .flatMap(algorithm -> part.children(algorithm.element()).stream()
                                    .map(value -> value.text().strip())
                                    .filter(value -> !value.isEmpty())
                                    .map(value -> new Checksum(algorithm, value)))
                            .toList());
        }
    }

    /** If a number is there twice, the later entry counts. */
    static ChosenParts of(Xml document) {
        SortedMap<Integer, Choice> parts = new TreeMap<>();
        for (Xml part : document.children("Part")) {
            int number = PartNumber.parse(part.required("PartNumber").text());
            if (!parts.isEmpty() && number < parts.lastKey()) {
                throw S3Error.INVALID_PART_ORDER.because(
                        "part " + number + " must come before part " + parts.lastKey());
            }
            parts.put(number, Choice.of(part));
        }
        if (parts.isEmpty()) {
            throw S3Error.MALFORMED_XML.because("CompleteMultipartUpload needs at least one Part");
        }
        return new ChosenParts(parts);
    }

    /** The ETag of the object. Empty if a part has an ETag that no node has answered. */
    Optional<String> etag() {
        List<String> etags = byNumber.values().stream().map(Choice::etag).toList();
        return etags.stream().allMatch(HEX.asMatchPredicate()) ? Optional.of(ETag.ofParts(etags)) : Optional.empty();
    }

    /** Returns the chosen ones of the stored parts. Refuses the list unless each is there as the client has described it. */
    List<PartInfo> among(List<PartInfo> stored, MultipartUpload upload, Encryption encryption) {
        Map<Integer, PartInfo> known = Maps.uniqueIndex(stored, PartInfo::number);
        List<PartInfo> parts = new ArrayList<>();
        byNumber.forEach((number, choice) -> {
            PartInfo part = known.get(number);
            if (part == null || !fits(choice, PartTag.of(part), upload, encryption)) {
                throw S3Error.INVALID_PART
                        .because("part " + number + " was not uploaded, or has another ETag or checksum")
                        .withDetail("PartNumber", number)
                        .withDetail("ETag", choice.etag);
            }
            parts.add(part);
        });
        for (PartInfo part : parts.subList(0, parts.size() - 1)) {
            if (part.sizeBytes() < ObjectPart.MIN_BYTES) {
                throw S3Error.ENTITY_TOO_SMALL
                        .because("part " + part.number() + " has " + part.sizeBytes()
                                + " bytes. Each part but the last needs " + ObjectPart.MIN_BYTES)
                        .withDetail("ProposedSize", part.sizeBytes())
                        .withDetail("MinSizeAllowed", ObjectPart.MIN_BYTES)
                        .withDetail("PartNumber", part.number())
                        .withDetail("ETag", PartTag.of(part).etag());
            }
        }
        return parts;
    }

    /** A part of the native API has no checksum and no salt. So it fits only an upload that needs neither. */
    private static boolean fits(Choice choice, PartTag tag, MultipartUpload upload, Encryption encryption) {
        // A stored part may lack its checksum if the upload has no algorithm.
        boolean sameChecksum = tag.checksum(encryption)
                .map(stored -> choice.checksums.stream().allMatch(stored::equals))
                .orElse(upload.algorithm().isEmpty());
        return choice.etag.equals(tag.etag())
                && HEX.matcher(tag.etag()).matches()
                && sameChecksum
                && tag.salt().isEmpty() == encryption instanceof Encryption.None;
    }
}
