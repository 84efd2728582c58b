package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;
import static io.keplerfs.json.FileJson.UNFILTERED;

import com.google.gson.JsonObject;
import io.keplerfs.ListOptions;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PartUploads;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import okhttp3.Request;

/** Begins and lists uploads in parts over HTTP. Thread-safe. */
record RemotePartUploads(RemoteBucket bucket, RequestFactory requests, GatewayClient client)
        implements PartUploads, Waiting.Direct<PartUploads> {
    @Override
    public PartUploads direct() {
        return new RemotePartUploads(bucket, requests, client.direct());
    }

    @Override
    public CompletableFuture<PartUpload> beginAsync(String key, Optional<PartLayout> layout, PutOptions options) {
        JsonObject body = new JsonObject();
        layout.ifPresent(fixed -> body.addProperty("sizeBytes", fixed.sizeBytes()));
        body.addProperty("contentType", options.contentType());
        if (!options.expires()) {
            body.addProperty("expires", false);
        }
        // Notes at the end are for the completion.
        PutOptions atBeginning = options.withNotes(options.notes());
        String what = "begin an upload of " + bucket.name() + "/" + key;
        return client.async(() -> {
            client.learnTime();
            Request begin = requests.post(
                            what, () -> ApiUrls.upload(bucket.name(), key), body, requests.withOwnId(atBeginning))
                    .http();
            // It is repeated like a read. An upload whose id was lost has no parts, and expires.
            return get(
                    key,
                    client.send(GatewayRequest.read(what, begin, options.timeout()), as(UNFILTERED.upload()))
                            .id());
        });
    }

    @Override
    public PartUpload get(String key, String id) {
        return new RemotePartUpload(bucket, key, id, requests, client.ordinary());
    }

    @Override
    public CompletableFuture<PartUploadPage> listPageAsync(ListOptions options) {
        return client.fetch(() -> requests.uploads(bucket.name(), options), as(UNFILTERED.uploads()));
    }

    @Override
    public String toString() {
        return "PartUploads[" + bucket.name() + "]";
    }
}
