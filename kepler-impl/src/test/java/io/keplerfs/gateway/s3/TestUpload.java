package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A multipart upload of Ann. It remembers the ETags of its parts. */
public final class TestUpload {
    final String object;
    final String id;
    final SortedMap<Integer, String> etags = new TreeMap<>();

    /** Sent with every request. */
    private final String[] headers;

    public TestUpload(String object, String... headers) {
        this.object = object;
        this.headers = headers;
        this.id = ANN.post(object + "?uploads").headers(headers).send().isOk().text("UploadId");
    }

    public String target() {
        return object + "?uploadId=" + id;
    }

    S3Client.Request part(int number) {
        return ANN.put(target() + "&partNumber=" + number).headers(headers);
    }

    @CanIgnoreReturnValue
    public TestUpload put(int number, byte[] content) {
        etags.put(number, part(number).body(content).send().isOk().header("ETag"));
        return this;
    }

    @CanIgnoreReturnValue
    public TestUpload copy(int number, String source, String... more) {
        etags.put(
                number,
                part(number)
                        .header("x-amz-copy-source", source)
                        .headers(more)
                        .send()
                        .isOk()
                        .text("ETag"));
        return this;
    }

    /** Lists all parts. */
    public S3Client.Request completion() {
        return completion(etags.keySet().toArray(Integer[]::new));
    }

    S3Client.Request completion(Integer... numbers) {
        String parts = Arrays.stream(numbers)
                .map(number ->
                        "<Part><PartNumber>" + number + "</PartNumber><ETag>" + etags.get(number) + "</ETag></Part>")
                .collect(Collectors.joining());
        return ANN.post(target())
                .headers(headers)
                .body("<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>");
    }
}
