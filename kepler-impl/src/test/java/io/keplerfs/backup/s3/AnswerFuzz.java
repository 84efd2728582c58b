package io.keplerfs.backup.s3;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import io.keplerfs.CorruptFileException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.AnswerHeaders;
import io.keplerfs.fuzz.Parsers;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Takes the input for the answer of an S3 server: lines of headers, an empty line, and a body. */
public final class AnswerFuzz {
    private static final SiteRequest OBJECTS = SiteRequest.of("GET", "").withParameter("list-type", "2");
    private static final SiteRequest VERSIONS = SiteRequest.of("GET", "").withParameter("versions", "");

    /** It has no sender, so it can follow no hash to another object. */
    private static final DescriptionHeader DESCRIPTIONS = new DescriptionHeader(null);

    private static final int MAX_MESSAGE_LENGTH = 500;

    private AnswerFuzz() {}

    public static void check(byte[] input) {
        String text = new String(input, ISO_8859_1);
        int end = text.contains("\n\n") ? text.indexOf("\n\n") : text.length();
        AnswerHeaders headers = headers(text.substring(0, end));
        byte[] body = Arrays.copyOfRange(input, Math.min(input.length, end + 2), input.length);
        Xml document = S3Sender.parse(body);

        checkHead(new ObjectHead(200, headers));
        checkDescription(headers);
        checkDescription(headers(DescriptionHeader.NAME + ":" + descriptionHeader(body)));
        checkError(new ErrorAnswer(OBJECTS, 503, headers, document));
        checkListing(new ListingAnswer(OBJECTS, document));
        checkListing(new ListingAnswer(VERSIONS, document));
    }

    private static AnswerHeaders headers(String lines) {
        Map<String, List<String>> headers = new TreeMap<>();
        for (String line : lines.split("\n")) {
            String[] header = line.split(":", 2);
            String name = Ascii.toLowerCase(header[0].trim());
            if (header.length == 2 && !name.isEmpty()) {
                headers.computeIfAbsent(name, first -> new ArrayList<>()).add(header[1].trim());
            }
        }
        return new AnswerHeaders(headers);
    }

    private static void checkHead(ObjectHead head) {
        require(
                head.exists() || (head.origin().isEmpty() && head.sizeBytes() == 0),
                "only an empty object passes for a folder");
        require(head.origin().map(Origin::toText).flatMap(Origin::parse).equals(head.origin()), "an origin reads back");
        try {
            require(!PlainHeaders.describe(head.headers()).contentType().isBlank(), "an imported file has a type");
        } catch (InvalidRequestException refused) {
            require(AnswerHeaders.hasLostBytes(head.headers().toString()), "only lost bytes refuse an object");
        }
    }

    private static void checkDescription(AnswerHeaders headers) {
        if (ObjectHead.metadata(headers, DescriptionHeader.NAME).orElse("").matches("1 sha256:[0-9a-f]{64}")) {
            return;
        }
        try {
            Site.Description description = DESCRIPTIONS.read(headers);
            require(
                    DescriptionHeader.JSON
                            .parse(DescriptionHeader.JSON.text(description))
                            .equals(Optional.of(description)),
                    "a description reads back");
        } catch (IOException refused) {
            require(refused instanceof CorruptFileException, "a damaged description costs one file");
        }
    }

    private static String descriptionHeader(byte[] json) {
        return "1 " + Base64.getUrlEncoder().withoutPadding().encodeToString(json);
    }

    private static void checkError(ErrorAnswer error) {
        String message = String.valueOf(error.getMessage());
        require(
                message.length() < MAX_MESSAGE_LENGTH && message.chars().noneMatch(Character::isISOControl),
                "an error is one short line");
        require(!error.retryAfter().isNegative(), "a pause is not negative");
        require(
                error.region().orElse("").chars().allMatch(letter -> letter > ' ' && letter != '/'),
                "a region fits a signature");
        require(error.explained("the target") instanceof KeplerException, "an error has an outcome");
    }

    private static void checkListing(ListingAnswer answer) {
        try {
            for (KeySpelling spelling : KeySpelling.values()) {
                List<String> names = answer.lines(spelling).stream()
                        .map(ServerPage.Line::name)
                        .toList();
                require(names.equals(answer.names(spelling)), "each name has its line");
                for (String name : names) {
                    require(
                            EscapedNames.keyOf(name)
                                    .map(EscapedNames::of)
                                    .orElse(name)
                                    .equals(name),
                            "a key has one escaped name");
                }
                if (answer.isTruncated()) {
                    answer.marker()
                            .map(spelling::read)
                            .ifPresent(marker -> require(
                                    answer.after(marker)
                                            .query()
                                            .chars()
                                            .allMatch(letter -> letter > ' ' && letter < 127),
                                    "a marker fits a query"));
                }
            }
        } catch (MalformedXmlException | IllegalArgumentException | DateTimeException refused) {
            // ServerPages reports these as a malformed listing.
            require(refused.getMessage() != null, "a refusal has a reason");
        }
    }

    private static Xml line(String element, String key) {
        return Xml.of(element)
                .with("Key", key)
                .with("Size", "5")
                .with("LastModified", "2026-01-02T03:04:05.000Z")
                .with("ETag", "\"0a\"");
    }

    public static List<byte[]> seeds() {
        Origin origin = new Origin("a".repeat(32), "b".repeat(64), Instant.EPOCH, new MirrorMark("c".repeat(16), 7));
        String description = DescriptionHeader.JSON.text(new Site.Description(
                "text/plain",
                Map.of("a", "b"),
                Notes.NONE.withTag("c").with("d", "e"),
                List.of(new Site.Part(1, 5, "f"))));
        return Parsers.utf8(
                ObjectHead.ORIGIN + ":" + origin.toText() + "\n" + DescriptionHeader.NAME + ":"
                        + descriptionHeader(description.getBytes(UTF_8)),
                "\n\n" + description,
                "ETag:W/\"0a\"\nContent-Length:5\nContent-Type:text/plain\nCache-Control:no-cache\nx-amz-meta-a:=?UTF-8?Q?=C3=A9?= =?UTF-8?B?w6k=?=",
                "x-goog-stored-content-length:5\nx-goog-meta-a:é",
                "Retry-After:3\nx-amz-bucket-region:eu-1\n\n"
                        + Xml.of("Error").with("Code", "SlowDown").with("Message", "later"),
                "Date:Fri, 2 Jan 2026 03:04:05 GMT\nRetry-After:Fri, 2 Jan 2026 03:04:09 GMT\n\n"
                        + Xml.of("Error").with("Region", "eu-1"),
                "\n\n"
                        + Xml.of("ListBucketResult")
                                .with("EncodingType", "url")
                                .with("NextMarker", "a%20b+c")
                                .with(line("Contents", "a%20b+c"))
                                .with(line("Contents", EscapedNames.of("../a"))),
                "\n\n"
                        + Xml.of("ListVersionsResult")
                                .with("IsTruncated", "true")
                                .with("NextKeyMarker", "b")
                                .with(line("Version", "a")
                                        .with("Generation", "1")
                                        .with("DeletedTime", "2026-01-02T03:04:06Z"))
                                .with(line("DeleteMarker", "b")
                                        .with("VersionId", "2")
                                        .with("IsLatest", "true")));
    }
}
