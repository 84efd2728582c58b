package io.keplerfs.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.json.DeletionJson;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import okhttp3.Response;

/**
 * Sends one batch of deletions in one request. Each has its own id, so a repetition after a lost answer deletes nothing twice.
 *
 * @param oneByOne sends a request for each deletion
 */
record RemoteDeletes(
        String bucket,
        RequestFactory requests,
        GatewayClient client,
        Function<List<Deletion>, CompletableFuture<List<DeleteResult>>> oneByOne) {
    /** No key, etag or tag that can match is longer. One that is would make the gateway refuse the whole request. */
    private static final int MOST_CHARACTERS = 1300;

    CompletableFuture<List<DeleteResult>> send(List<Deletion> batch) {
        if (!batch.stream().allMatch(RemoteDeletes::fitsRequest)) {
            return oneByOne.apply(batch);
        }
        List<Deletion> sent = batch.stream().map(requests::withId).toList();
        return client.async(() -> {
                    GatewayRequest request = requests.deleteBatch(bucket, sent);
                    return client.send(request, response -> read(request, response, batch, sent));
                })
                .exceptionallyCompose(Futures.recover(
                        KeplerException.class,
                        failure -> failure instanceof UnavailableException
                                        && failure.getCause() instanceof UnsupportedOperationException
                                ? oneByOne.apply(batch) // a gateway of an earlier release
                                : completedFuture(IntStream.range(0, batch.size())
                                        .mapToObj(at -> DeleteResult.failed(
                                                batch.get(at),
                                                failure instanceof IndeterminateException
                                                        ? inDoubt(sent.get(at), failure)
                                                        : failure))
                                        .toList())));
    }

    /** A key without a UTF-8 form would arrive as the name of another file. */
    private static boolean fitsRequest(Deletion deletion) {
        DeleteOptions options = deletion.options();
        String texts = deletion.key() + " " + options.ifMatch().orElse("") + " "
                + options.ifTag().orElse("");
        return texts.length() <= MOST_CHARACTERS && UTF_8.newEncoder().canEncode(texts);
    }

    private List<DeleteResult> read(
            GatewayRequest request, Response response, List<Deletion> batch, List<Deletion> sent) throws IOException {
        return ResponseJson.parsed(response, json -> {
            JsonArray results = json.getAsJsonArray("results");
            return IntStream.range(0, batch.size())
                    .mapToObj(at -> {
                        JsonObject result = results.get(at).getAsJsonObject();
                        return result.get("error") instanceof JsonObject error
                                ? DeleteResult.failed(batch.get(at), failure(request, response, sent.get(at), error))
                                : DeletionJson.success(batch.get(at), result);
                    })
                    .toList();
        });
    }

    private KeplerException failure(GatewayRequest request, Response response, Deletion sent, JsonObject error) {
        KeplerException failure = ProblemResponse.ofItem(request, response, error);
        boolean repeated = response.request().header(GatewayRequest.FIRST_ATTEMPT) == null;
        return failure instanceof IndeterminateException || (repeated && failure instanceof UnavailableException)
                ? inDoubt(sent, failure)
                : failure;
    }

    private IndeterminateException inDoubt(Deletion sent, KeplerException cause) {
        VersionId id = sent.options().version().orElseThrow();
        return new IndeterminateException(
                "delete " + bucket + "/" + sent.key() + " may still happen, and repeating version " + id + " is safe: "
                        + cause.getMessage(),
                id,
                cause);
    }
}
