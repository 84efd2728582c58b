package io.keplerfs.gateway.s3.multipart;

import io.keplerfs.ListOptions;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.object.ListQuery;
import io.keplerfs.gateway.s3.protocol.Xml;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Serves one ListMultipartUploads. The store lists uploads without folders, so this class folds them. */
public final class UploadListing {
    /** No character comes after it. */
    private static final String HIGHEST = Character.toString(Character.MAX_CODE_POINT);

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
            readAfter(keyMarker);
        }
    }

    private void readAfter(String position) {
        ListOptions all = ListOptions.prefix(query.prefix());
        call.then(
                call.bucket().partUploads().listPageAsync(position.isEmpty() ? all : all.withAfter(position)), page -> {
                    boolean fits = page.uploads().stream().allMatch(this::add);
                    if (fits && page.next().isPresent()) {
                        readAfter(beyondLastFolder(page.next().get()));
                    } else {
                        call.answer(result(!fits));
                    }
                });
    }

    /** Returns false if the upload belongs on the next page. */
    private boolean add(PartUploadInfo upload) {
        Optional<String> folder = folderOf(upload.key());
        String key = folder.orElse(upload.key());
        if (key.equals(lastKey)
                && (folder.isPresent() || lastId.isEmpty() || upload.id().compareTo(lastId) <= 0)) {
            return true;
        } else if (uploads.size() + folders.size() == query.pageSize()) {
            return false;
        }
        folder.ifPresentOrElse(folders::add, () -> uploads.add(toXml(upload)));
        lastKey = key;
        lastId = folder.isPresent() ? "" : upload.id();
        return true;
    }

    private Optional<String> folderOf(String key) {
        int at = query.delimiter().isEmpty()
                ? -1
                : key.indexOf(query.delimiter(), query.prefix().length());
        return at < 0
                ? Optional.empty()
                : Optional.of(key.substring(0, at + query.delimiter().length()));
    }

    /** Saves reading the other uploads of a folder that is listed already. */
    private String beyondLastFolder(String next) {
        boolean inFolder =
                folderOf(lastKey).isPresent() && next.startsWith(lastKey) && !next.startsWith(lastKey + HIGHEST);
        return inFolder ? lastKey + HIGHEST : next;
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
