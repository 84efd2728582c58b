package io.keplerfs.gateway.s3.protocol;

import com.google.common.collect.ImmutableSortedMap;
import io.keplerfs.Notes;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.text.Xml;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The tags of an object or a bucket, sorted by key. */
public record Tags(ImmutableSortedMap<String, String> values) {
    public static final int MAX_OF_OBJECT = 10;
    public static final int MAX_OF_BUCKET = 50;
    public static final String HEADER = "x-amz-tagging";

    private static final int MAX_KEY_LENGTH = 128;
    private static final int MAX_VALUE_LENGTH = 256;

    /** The tags that a request gives to a new object. */
    public static Tags of(S3Request request) {
        try {
            return checked(S3Request.parseQuery(request.header(HEADER).orElse("")), MAX_OF_OBJECT);
        } catch (S3Exception refused) {
            throw refused.error() == S3Error.INVALID_URI
                    ? new S3Exception(
                            S3Error.INVALID_ARGUMENT, HEADER + " must be encoded as the query of a URL", refused)
                    : refused;
        }
    }

    /** @param tagging the root of a document */
    public static Tags of(Xml tagging, int most) {
        return checked(
                tagging.required("TagSet").children("Tag").stream()
                        .map(tag -> new S3Request.Parameter(
                                tag.required("Key").text(), tag.text("Value").orElse("")))
                        .toList(),
                most);
    }

    public static Tags of(Notes notes) {
        return new Tags(ImmutableSortedMap.copyOf(S3Names.tagsOf(notes)));
    }

    private static Tags checked(List<S3Request.Parameter> given, int most) {
        if (given.size() > most) {
            throw S3Error.INVALID_TAG.because("there are " + given.size() + " tags. Allowed are " + most);
        }
        Map<String, String> tags = new HashMap<>();
        for (S3Request.Parameter tag : given) {
            check(tag);
            if (tags.put(tag.name(), tag.value()) != null) {
                throw invalid(tag, "is given twice");
            }
        }
        return new Tags(ImmutableSortedMap.copyOf(tags));
    }

    private static void check(S3Request.Parameter tag) {
        if (tag.name().isEmpty() || tag.name().length() > MAX_KEY_LENGTH) {
            throw invalid(tag, "needs a key of 1 to " + MAX_KEY_LENGTH + " characters");
        } else if (tag.value().length() > MAX_VALUE_LENGTH) {
            throw invalid(tag, "has more than " + MAX_VALUE_LENGTH + " characters")
                    .withDetail("TagValue", tag.value());
        } else if (ErrorDetails.NOT_IN_XML.matchesAnyOf(tag.name() + tag.value())) {
            throw invalid(tag, "has a control character, which no answer could show");
        }
    }

    private static S3Exception invalid(S3Request.Parameter tag, String problem) {
        return S3Error.INVALID_TAG
                .because("the tag '" + tag.name() + "' " + problem)
                .withDetail("TagKey", tag.name());
    }

    /** The notes with these tags in place of their own. */
    public Notes replaceIn(Notes notes) {
        return S3Names.withTags(notes, values);
    }

    public Xml toXml() {
        List<Xml> tags = values.entrySet().stream()
                .map(tag -> Xml.of("Tag").with("Key", tag.getKey()).with("Value", tag.getValue()))
                .toList();
        return Xml.of("Tagging", Xml.of("TagSet", tags));
    }
}
