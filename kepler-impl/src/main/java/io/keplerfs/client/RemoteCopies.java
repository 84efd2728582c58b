package io.keplerfs.client;

import com.google.gson.JsonObject;
import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.json.CopyJson;
import io.keplerfs.values.VersionId;
import java.util.List;

/** Says how copies travel in a {@link RemoteBatch}. */
record RemoteCopies(String bucket, RequestFactory requests) implements RemoteBatch.Kind<Copy, CopyResult> {
    @Override
    public boolean fitsRequest(List<Copy> batch) {
        return CopyJson.fitsRequest(batch)
                && batch.stream()
                        .allMatch(one ->
                                RemoteBatch.fits(one.key() + " " + one.source().key() + " "
                                        + one.options().ifMatch().orElse("")));
    }

    @Override
    public Copy withId(Copy write) {
        return write.options().version().isPresent()
                ? write
                : write.withOptions(write.options().withVersion(requests.newVersion()));
    }

    @Override
    public VersionId idOf(Copy sent) {
        return sent.options().version().orElseThrow();
    }

    @Override
    public String describe(Copy write) {
        return "copy to " + bucket + "/" + write.key();
    }

    @Override
    public GatewayRequest request(List<Copy> sent) throws InvalidRequestException {
        return requests.copyBatch(bucket, sent);
    }

    @Override
    public CopyResult success(Copy write, JsonObject result) {
        return CopyJson.success(write, result);
    }

    @Override
    public CopyResult failure(Copy write, KeplerException reason) {
        return CopyResult.failed(write, reason);
    }
}
