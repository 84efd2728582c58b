package io.keplerfs.client;

import com.google.gson.JsonObject;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.json.DeletionJson;
import io.keplerfs.values.VersionId;
import java.util.List;

/** Says how deletions travel in a {@link RemoteBatch}. */
record RemoteDeletes(String bucket, RequestFactory requests) implements RemoteBatch.Kind<Deletion, DeleteResult> {
    @Override
    public boolean fitsRequest(List<Deletion> batch) {
        return batch.stream()
                .allMatch(one -> RemoteBatch.fits(
                        one.key() + " " + one.options().ifMatch().orElse("") + " "
                                + one.options().ifTag().orElse("")));
    }

    @Override
    public Deletion withId(Deletion write) {
        return write.options().version().isPresent()
                ? write
                : write.withOptions(write.options().withVersion(requests.newVersion()));
    }

    @Override
    public VersionId idOf(Deletion sent) {
        return sent.options().version().orElseThrow();
    }

    @Override
    public String describe(Deletion write) {
        return "delete " + bucket + "/" + write.key();
    }

    @Override
    public GatewayRequest request(List<Deletion> sent) throws InvalidRequestException {
        return requests.deleteBatch(bucket, sent);
    }

    @Override
    public DeleteResult success(Deletion write, JsonObject result) {
        return DeletionJson.success(write, result);
    }

    @Override
    public DeleteResult failure(Deletion write, KeplerException reason) {
        return DeleteResult.failed(write, reason);
    }
}
