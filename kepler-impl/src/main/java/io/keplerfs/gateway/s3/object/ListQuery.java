package io.keplerfs.gateway.s3.object;

import io.keplerfs.ListOptions;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.Xml;
import java.util.List;
import java.util.Optional;

/**
 * What all listings of keys are asked with.
 *
 * @param delimiter empty for none
 * @param pageSize 0 asks for an empty page that is not truncated
 * @param encodes whether keys are answered in percent-encoding, because XML cannot carry every character
 */
public record ListQuery(String prefix, String delimiter, int pageSize, boolean encodes) {
    /** @param sizeParameter name of the parameter with the size of the page */
    public static ListQuery of(S3Request request, String sizeParameter) {
        String delimiter = request.parameter("delimiter").orElse("");
        Optional<String> encoding = request.parameter("encoding-type");
        if (encoding.filter(name -> !name.equals("url")).isPresent()) {
            throw S3Exception.invalidArgument("encoding-type", encoding.get(), "encoding-type must be url");
        } else if (request.hasParameter("allow-unordered") && !delimiter.isEmpty()) {
            throw S3Error.INVALID_ARGUMENT.because("allow-unordered and a delimiter exclude each other");
        }
        return new ListQuery(
                request.parameter("prefix").orElse(""),
                delimiter,
                request.count(sizeParameter, ListOptions.MAX_PAGE_SIZE),
                encoding.isPresent());
    }

    /** @param after empty for the first page */
    ListOptions options(String after) {
        ListOptions options = ListOptions.prefix(prefix).withPageSize(pageSize);
        options = delimiter.isEmpty() ? options : options.withDelimiter(delimiter);
        return after.isEmpty() ? options : options.withAfter(after);
    }

    public String encode(String key) {
        return encodes ? PercentEncoding.PATH.encode(key) : key;
    }

    /** Adds the elements that repeat the query, but for prefix and size. */
    public Xml echo(Xml result) {
        return result.with("Delimiter", delimiter.isEmpty() ? null : encode(delimiter))
                .with("EncodingType", encodes ? "url" : null);
    }

    public List<Xml> commonPrefixes(List<String> prefixes) {
        return prefixes.stream()
                .map(common -> Xml.of("CommonPrefixes", Xml.leaf("Prefix", encode(common))))
                .toList();
    }
}
