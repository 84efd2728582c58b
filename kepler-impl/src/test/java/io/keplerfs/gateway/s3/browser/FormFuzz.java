package io.keplerfs.gateway.s3.browser;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.fuzz.Parsers;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.signature.PostForm;
import io.keplerfs.text.MalformedXmlException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Takes the input for a form, for the file in a form, and for the policy of a form. */
public final class FormFuzz {
    private static final String END = "\r\n--xx--\r\n";
    private static final String FILE = part("file\"; filename=\"c:\\a.jpg", "");
    private static final PostForm SIGNED = new PostForm(Map.of("key", "a/b", "content-type", "image/png, image/gif"));

    private record Upload(PostForm form, String file) {}

    private FormFuzz() {}

    public static void check(byte[] input) {
        int piece = Parsers.smallPiece(input);
        Optional<Upload> upload = read(PushedStream.of(input));
        require(upload.equals(read(Parsers.inPieces(input, piece))), "the pieces of the network change nothing");
        upload.ifPresent(valid -> mayRefuse(() -> valid.form().asHeaders()));

        String file = new String(input, ISO_8859_1);
        if (!file.contains("\r\n--xx")) {
            Optional<Upload> sent = read(Parsers.inPieces((FILE + file + END).getBytes(ISO_8859_1), piece + 2));
            require(sent.orElseThrow().file().equals(file), "a file arrives as it was sent");
        }
        mayRefuse(() ->
                PostPolicy.parse(Base64.getEncoder().encodeToString(input)).check(SIGNED, "photos", Instant.EPOCH));
    }

    private static Optional<Upload> read(PushedStream body) {
        FormReader reader = new FormReader("xx", body);
        try {
            CompletableFuture<PostForm> fields = reader.fields();
            require(fields.isDone(), "the reader does not wait for bytes that are there");
            return Optional.of(
                    new Upload(fields.join(), new String(reader.file().readAllBytes(), ISO_8859_1)));
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof S3Exception) {
                return Optional.empty();
            }
            throw failed;
        } catch (S3Exception refused) {
            return Optional.empty();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    private static void mayRefuse(Runnable reader) {
        try {
            reader.run();
        } catch (S3Exception | MalformedXmlException refused) {
            require(
                    Failures.explain(refused).orElseThrow().error().status() != 500,
                    "a form is never a fault of the node");
        }
    }

    public static List<byte[]> seeds() {
        return Parsers.utf8(
                part("key", "a/${filename}\r\n") + part("acl", "private\r\n") + FILE + "content\r\n-" + END,
                "preamble\r\n" + part("Content-Type", "text/plain\r\n") + part("x-amz-meta-é", "ü\r\n") + FILE + "\r\n"
                        + part("submit", "ok") + END,
                part("tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>\r\n")
                        + "--xx \r\ncontent-disposition: form-data; name=file\r\nContent-Type: a/b\r\n\r\n" + END,
                """
                {"expiration":"2030-01-31T12:00:00.000Z","conditions":[{"bucket":"photos"},["eq","$key","a/b"],
                ["starts-with","$Content-Type","image/"],["content-length-range",0,1024]]}""");
    }

    private static String part(String name, String content) {
        return "--xx\r\nContent-Disposition: form-data; name=\"" + name + "\"\r\n\r\n" + content;
    }
}
