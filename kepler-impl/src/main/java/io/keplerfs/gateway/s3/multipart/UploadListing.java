package io.keplerfs.gateway.s3.multipart;

import io.keplerfs.ListOptions;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.base.wire.UploadPositions;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.object.ListQuery;
import io.keplerfs.text.Xml;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Serves one ListMultipartUploads. The store lists uploads without folders, so this class folds them. */
public final class UploadListing {
    private final Call call;
    private final ListQuery query;
    private final String keyMarker;
    private final String idMarker;

    private final List<Xml> uploads = new ArrayList<>();
    private final List<String> folders = new ArrayList<>();

    /** The last entry of the page, or the markers before the first. The id of a folder is empty. */
    private String lastKey;

    private String lastId;

    public UploadListing(Call call) {
        this.call = call;
        this.query = ListQuery.of(call.request(), "max-uploads");
        this.keyMarker = call.request().parameter("key-marker").orElse("");
        this.idMarker = call.request().parameter("upload-id-marker").orElse("");
        this.lastKey = keyMarker;
        this.lastId = idMarker;
    }

    public void answer() {
        if (query.pageSize() == 0) {
            call.answer(result(false));
        } else {
            readAfter(start(), query.pageSize() + 1);
        }
    }

    private String start() {
        if (keyMarker.isEmpty()) {
            return "";
        }
        return folderOf(keyMarker)
                .map(UploadPositions::afterFolder)
                .orElseGet(() -> idMarker.isEmpty()
                        ? UploadPositions.afterKey(keyMarker)
                        : UploadPositions.of(keyMarker, idMarker));
    }

    private void readAfter(String position, int count) {
        ListOptions some = ListOptions.prefix(query.prefix()).withPageSize(Math.min(count, ListOptions.MAX_PAGE_SIZE));
        call.then(call.bucket().partUploads().listPageAsync(some.withAfter(position)), page -> {
            int before = size();
            boolean fits = page.uploads().stream().allMatch(this::add);
            if (!fits || page.next().isEmpty()) {
                call.answer(result(!fits));
                return;
            }
            String next = page.next().get();
            String beyond = folderOf(lastKey).map(UploadPositions::afterFolder).orElse(next);
            if (UploadPositions.isAbove(beyond, next)) {
                // The next folder may be large too, and of each folder one upload is enough.
                readAfter(beyond, size() - before + 1);
            } else {
                readAfter(next, 2 * some.pageSize());
            }
        });
    }

    private int size() {
        return uploads.size() + folders.size();
    }

    /** Returns false if the upload belongs on the next page. */
    private boolean add(PartUploadInfo upload) {
        Optional<String> folder = folderOf(upload.key());
        String key = folder.orElse(upload.key());
        boolean isPassed = (folder.isPresent() || idMarker.isEmpty()) && !UploadPositions.isAbove(key, keyMarker);
        if (isPassed || (folder.isPresent() && key.equals(lastKey))) {
            return true;
        } else if (size() == query.pageSize()) {
            return false;
        }
        folder.ifPresentOrElse(folders::add, () -> uploads.add(toXml(upload)));
        lastKey = key;
        lastId = folder.isPresent() ? "" : upload.id();
        return true;
    }

    private Optional<String> folderOf(String key) {
        return UploadPositions.folderOf(key, query.prefix(), query.delimiter());
    }

    private Xml toXml(PartUploadInfo upload) {
        return MultipartUpload.describe(call, upload, Xml.of("Upload").with("Key", query.encode(upload.key())))
                .with("Initiated", upload.begunAt());
    }

    private Xml result(boolean truncated) {
        return query.echo(Xml.of("ListMultipartUploadsResult")
                        .with("Bucket", call.request().bucket())
                        .with("KeyMarker", query.encode(keyMarker))
                        .with("UploadIdMarker", idMarker)
                        .with("NextKeyMarker", query.encode(lastKey))
                        .with("NextUploadIdMarker", lastId)
                        .with("Prefix", query.encode(query.prefix()))
                        .with("MaxUploads", query.pageSize())
                        .with("IsTruncated", truncated))
                .withAll(uploads)
                .withAll(query.commonPrefixes(folders));
    }
}
