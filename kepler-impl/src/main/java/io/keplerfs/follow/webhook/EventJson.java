package io.keplerfs.follow.webhook;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;

/** Writes the events of one bucket, in version 2.1 of the "Event message structure" of Amazon S3. */
record EventJson(BucketInfo bucket, String region) {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    /** The store does not record who has written. Some readers of events refuse a text that is no address. */
    private static final String UNKNOWN_ADDRESS = "0.0.0.0";

    private static final String HOST = "keplerfs";

    /**
     * The state of a key.
     *
     * @param write the id of the put or delete
     * @param newest empty after a delete that has left no marker
     * @param sequence is higher for a later state of the key
     */
    record Event(String key, VersionId write, Optional<FileVersion> newest, Instant time, long sequence) {
        String name() {
            return newest.map(version -> version.marker() ? "ObjectRemoved:DeleteMarkerCreated" : "ObjectCreated:Put")
                    .orElse("ObjectRemoved:Delete");
        }
    }

    String of(Event event, String configurationId) {
        String owner = event.newest
                .map(version -> version.file().notes().pairs().get(S3Notes.OWNER))
                .orElse(bucketOwner());
        JsonObject response = pair("x-amz-request-id", event.write.toString());
        response.addProperty("x-amz-id-2", HOST);
        JsonObject s3 = pair("s3SchemaVersion", "1.0");
        s3.addProperty("configurationId", configurationId);
        s3.add("bucket", bucketJson());
        s3.add("object", objectJson(event));

        JsonObject record = pair("eventVersion", "2.1");
        record.addProperty("eventSource", "aws:s3");
        record.addProperty("awsRegion", region);
        record.addProperty("eventTime", TIME.format(event.time));
        record.addProperty("eventName", event.name());
        record.add("userIdentity", pair("principalId", owner));
        record.add("requestParameters", pair("sourceIPAddress", UNKNOWN_ADDRESS));
        record.add("responseElements", response);
        record.add("s3", s3);
        JsonArray records = new JsonArray();
        records.add(record);
        JsonObject message = new JsonObject();
        message.add("Records", records);
        return message.toString();
    }

    private String bucketOwner() {
        return bucket.settings().notes().getOrDefault(S3Notes.OWNER, "root");
    }

    private JsonObject bucketJson() {
        JsonObject json = pair("name", bucket.name());
        json.add("ownerIdentity", pair("principalId", bucketOwner()));
        json.addProperty("arn", "arn:aws:s3:::" + bucket.name());
        return json;
    }

    private static JsonObject objectJson(Event event) {
        JsonObject json = pair("key", S3Names.inEvent(event.key));
        event.newest.ifPresent(version -> {
            FileInfo file = version.file();
            if (!version.marker()) {
                json.addProperty("size", file.sizeBytes());
                json.addProperty("eTag", S3Names.etagOf(file));
            }
            if (file.versioned()) {
                json.addProperty("versionId", file.version().toString());
            }
        });
        json.addProperty("sequencer", HexFormat.of().withUpperCase().toHexDigits(event.sequence));
        return json;
    }

    String test(Instant time, String requestId) {
        JsonObject json = pair("Service", "Amazon S3");
        json.addProperty("Event", "s3:TestEvent");
        json.addProperty("Time", TIME.format(time));
        json.addProperty("Bucket", bucket.name());
        json.addProperty("RequestId", requestId);
        json.addProperty("HostId", HOST);
        return json.toString();
    }

    private static JsonObject pair(String name, String value) {
        JsonObject json = new JsonObject();
        json.addProperty(name, value);
        return json;
    }
}
