package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.base.Splitter;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.gateway.s3.bucket.BucketVersioning;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.HttpDate;
import io.keplerfs.text.Xml;
import java.util.List;

/** Serves one GetObjectAttributes. */
public record ObjectAttributes(S3Request request, FileInfo object, Encryption encryption, List<ObjectPart> parts) {
    private static final String HEADER = "x-amz-object-attributes";
    private static final String PARTS = "ObjectParts";
    private static final List<String> NAMES = List.of("ETag", "Checksum", PARTS, "StorageClass", "ObjectSize");

    public static void serve(Call call) {
        S3Request request = call.request();
        ObjectName name = ObjectName.of(call);
        call.then(name.open(call.permissions()), stored -> {
            FileInfo object = stored.info();
            List<String> asked = askedBy(request);
            Encryption encryption = ObjectRead.encryptionOf(object, call);
            new ObjectConditions(request, "", object).requireExpected();
            call.then(
                    asked.contains(PARTS) ? ObjectPart.allOf(call, stored) : completedFuture(List.<ObjectPart>of()),
                    parts -> {
                        Reply reply = Replies.xml(new ObjectAttributes(request, object, encryption, parts)
                                .toXml(asked, call.bucketInfo()));
                        reply.headers().set("Last-Modified", HttpDate.format(object.modifiedAt()));
                        name.idOf(object).ifPresent(id -> reply.headers().set(BucketVersioning.ID_HEADER, id));
                        call.answer(reply);
                    });
        });
    }

    private static List<String> askedBy(S3Request request) {
        List<String> asked = Splitter.on(',')
                .trimResults()
                .splitToList(String.join(",", request.headers().getAll(HEADER)));
        if (!NAMES.containsAll(asked)) {
            throw S3Exception.invalidArgument(
                    HEADER, String.join(",", asked), HEADER + " must list some of " + NAMES + ", not " + asked);
        }
        return asked;
    }

    private Xml toXml(List<String> asked, BucketInfo bucket) {
        Xml all = Xml.of("GetObjectAttributesResponse")
                .with("ETag", ETag.of(object, bucket))
                .with(encryption
                        .checksumIn(object.notes())
                        .map(Checksum::toAttribute)
                        .orElse(null))
                .with(parts.isEmpty() ? null : partsToXml())
                .with("StorageClass", ObjectHeaders.storageClass(object.notes()))
                .with("ObjectSize", object.sizeBytes());
        return Xml.of(
                all.name(),
                all.children().stream()
                        .filter(one -> asked.contains(one.name()))
                        .toList());
    }

    private Xml partsToXml() {
        return PartPage.of(
                        parts,
                        ObjectPart::number,
                        request.header("x-amz-part-number-marker"),
                        request.header("x-amz-max-parts"))
                .addTo(
                        Xml.of(PARTS).with("PartsCount", parts.size()),
                        part -> Xml.of("Part")
                                .with("PartNumber", part.number())
                                .with("Size", part.range().length())
                                .with(part.tag()
                                        .checksum(encryption)
                                        .map(Checksum::toXml)
                                        .orElse(null)));
    }
}
