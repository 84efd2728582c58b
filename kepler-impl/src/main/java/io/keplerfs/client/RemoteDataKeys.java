package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;

import com.google.gson.JsonObject;
import io.keplerfs.Waiting;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.json.DataKeysJson;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import okhttp3.Request;

/** Has a gateway wrap data keys anew. Thread-safe. */
record RemoteDataKeys(RequestFactory requests, GatewayClient client) implements DataKeys, Waiting.Direct<DataKeys> {
    /** A step makes up to a thousand writes. */
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @Override
    public DataKeys direct() {
        return new RemoteDataKeys(requests, client.direct());
    }

    /** A step is repeated like a read, because it does no harm twice. */
    @Override
    public CompletableFuture<Step> rewrapStepAsync(Optional<String> cursor) {
        JsonObject body = new JsonObject();
        cursor.ifPresent(text -> body.addProperty("cursor", text));
        Request request =
                requests.call("POST", ApiUrls.path("v1/data-keys/rewrap"), body).build();
        return client.fetch(
                () -> GatewayRequest.read("wrap the data keys anew", request, TIMEOUT), as(DataKeysJson.STEP));
    }

    @Override
    public String toString() {
        return "DataKeys[" + client + "]";
    }
}
