package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.PutOptions;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.Map;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A change of a part of a file drops the digests that S3 clients have stored in its metadata. */
class StaleDigestTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    @ParameterizedTest
    @ValueSource(strings = {"append", "patch", "truncate"})
    void onlyTheDigestsGo(String change) throws IOException {
        assertThat(after(change, Map.of("Md5chksum", "old"))).isEmpty();
        assertThat(after(change, Map.of("s3cmd-attrs", "gid:0/md5:9e10/mode:1", "author", "ada")))
                .isEqualTo(Map.of("s3cmd-attrs", "gid:0/mode:1", "author", "ada"));
    }

    private static Map<String, String> after(String change, Map<String, String> metadata) throws IOException {
        FILES.bucket.put("file", new byte[400_000], PutOptions.defaults().withMetadata(metadata));
        try (FileChannel channel = FileChannel.open(FILES.path("file"), WRITE)) {
            switch (change) {
                case "append" -> FILES.bucket.append("file", new byte[1]);
                case "patch" -> channel.write(UTF_8.encode("x"));
                default -> channel.truncate(300_000);
            }
        }
        return FILES.bucket.find("file").orElseThrow().metadata();
    }
}
