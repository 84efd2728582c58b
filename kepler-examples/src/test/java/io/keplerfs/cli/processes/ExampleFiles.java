package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/** The local and stored files that the examples of the help speak of. */
final class ExampleFiles {
    static final byte[] TEXT = "ERROR in a line of text\n".repeat(4_000).getBytes(UTF_8);

    private static final List<String> BUCKETS =
            List.of("reports", "photos", "archive", "backup", "logs", "site", "app", "jobs", "scratch");
    private static final List<String> STORED = List.of(
            "reports/q3.pdf",
            "reports/draft.pdf",
            "reports/drafts/a.txt",
            "reports/2025/q1.pdf",
            "reports/2026/q3.pdf",
            "reports/2026/draft.pdf",
            "photos/2026/a.jpg",
            "logs/monday.log",
            "logs/tuesday.log",
            "logs/app/old/1.log",
            "site/stale.html",
            "app/state",
            "scratch/tmp/a");
    private static final List<String> LOCAL = List.of(
            "report.pdf",
            "a.jpg",
            "public/index.html",
            "public/a.tmp",
            "src/Main.java",
            "disk.img",
            "state.json",
            "result.csv");
    private static final List<String> ODD_NAMES = List.of("a b+c%20?x=1#y", "-rf", "<it's>&\"*", "line\nbreak");

    private ExampleFiles() {}

    static void writeLocal(Path directory) throws IOException {
        for (String name : LOCAL) {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.write(directory.resolve(name), TEXT);
        }
    }

    /** @param versioned whether the bucket {@code reports} keeps versions, and so takes no fast writes */
    static void writeWithJava(KeplerCluster cluster, boolean versioned) throws IOException {
        for (String bucket : BUCKETS) {
            cluster.createBucket(
                    bucket,
                    BucketSettings.DEFAULTS.withVersioning(
                            versioned && bucket.equals("reports")
                                    ? BucketSettings.Versioning.ON
                                    : BucketSettings.Versioning.OFF));
        }
        for (Map.Entry<String, byte[]> file : contents().entrySet()) {
            String[] path = file.getKey().split("/", 2);
            cluster.bucket(path[0]).put(path[1], file.getValue());
        }
    }

    /** Each file is a tagged multipart object with an older version. Each folder has a directory marker, odd keys and a delete marker. */
    static void writeWithS3(S3Endpoint endpoint) {
        try (S3Client s3 = endpoint.configure(S3Client.builder())
                .httpClientBuilder(Apache5HttpClient.builder())
                .build()) {
            for (String bucket : BUCKETS) {
                s3.createBucket(create -> create.bucket(bucket));
                s3.putBucketVersioning(put -> put.bucket(bucket).versioningConfiguration(on -> on.status("Enabled")));
            }
            TreeSet<String> folders = new TreeSet<>();
            contents().forEach((name, content) -> {
                put(s3, name, "older");
                putInParts(s3, name.split("/", 2)[0], name.split("/", 2)[1], content);
                for (int end = name.lastIndexOf('/'); end > name.indexOf('/'); end = name.lastIndexOf('/', end - 1)) {
                    folders.add(name.substring(0, end + 1));
                }
            });
            for (String folder : folders) {
                put(s3, folder, "");
                ODD_NAMES.forEach(name -> put(s3, folder + name, name));
                s3.deleteObject(delete -> delete.bucket(folder.split("/", 2)[0]).key(folder.split("/", 2)[1] + "gone"));
            }
            s3.createMultipartUpload(begin -> begin.bucket("backup").key("disk.img"));
            s3.createMultipartUpload(begin -> begin.bucket("scratch").key("open"));
        }
    }

    private static Map<String, byte[]> contents() {
        Map<String, byte[]> contents = new LinkedHashMap<>();
        STORED.forEach(name -> contents.put(name, TEXT));
        // Zeros are an empty tar archive.
        contents.put("backup/src.tar", new byte[10_240]);
        return contents;
    }

    private static void put(S3Client s3, String name, String text) {
        s3.putObject(put -> put.bucket(name.split("/", 2)[0]).key(name.split("/", 2)[1]), RequestBody.fromString(text));
    }

    private static void putInParts(S3Client s3, String bucket, String key, byte[] content) {
        String upload = s3.createMultipartUpload(
                        begin -> begin.bucket(bucket).key(key).tagging("team=a%20b"))
                .uploadId();
        String etag = s3.uploadPart(
                        part -> part.bucket(bucket).key(key).uploadId(upload).partNumber(1),
                        RequestBody.fromBytes(content))
                .eTag();
        s3.completeMultipartUpload(complete -> complete.bucket(bucket)
                .key(key)
                .uploadId(upload)
                .multipartUpload(all -> all.parts(
                        CompletedPart.builder().partNumber(1).eTag(etag).build())));
    }
}
