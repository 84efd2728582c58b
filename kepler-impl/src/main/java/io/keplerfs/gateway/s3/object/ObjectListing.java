package io.keplerfs.gateway.s3.object;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.base.CharMatcher;
import com.google.common.base.Utf8;
import com.google.common.io.BaseEncoding;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListPage;
import io.keplerfs.VersionPage;
import io.keplerfs.gateway.s3.bucket.BucketVersioning;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.permission.AclXml;
import io.keplerfs.gateway.s3.permission.BucketAccess;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.Xml;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Answers one request for a page of objects or of versions. */
public final class ObjectListing {
    /** Begins each continuation token, so that a key in its place is refused. */
    private static final String TOKEN_MARK = "k1.";

    /** Decoding would change the first two, and XML cannot carry most of the others. */
    private static final CharMatcher NEEDS_ENCODING =
            CharMatcher.anyOf("%+\uFFFE\uFFFF").or(CharMatcher.inRange('\0', '\037'));

    private static final ListPage NO_OBJECTS = new ListPage(List.of(), List.of(), Optional.empty());
    private static final VersionPage NO_VERSIONS =
            new VersionPage(List.of(), List.of(), Optional.empty(), Optional.empty());

    private final Call call;
    private final S3Request request;
    private final ListQuery query;
    private final BucketAccess access;
    private final Map<String, Xml> owners = new HashMap<>();

    public ObjectListing(Call call) {
        this.call = call;
        this.request = call.request();
        this.query = ListQuery.of(request, "max-keys");
        this.access = BucketAccess.of(call.bucketInfo());
    }

    public void objects() {
        String marker = request.parameter("marker").orElse("");
        // Here boto does not decode the prefix, and the SDK for Java does. Both are content with most prefixes as they
        // are.
        String prefix = NEEDS_ENCODING.matchesAnyOf(query.prefix()) ? query.encode(query.prefix()) : query.prefix();
        call.then(objectsAfter(marker), page -> {
            Optional<String> next = page.next().filter(any -> !query.delimiter().isEmpty());
            Xml result = result("ListBucketResult", prefix, page.next())
                    .with("Marker", query.encode(marker))
                    .with("NextMarker", encoded(next));
            call.answer(withEntries(result, page, true));
        });
    }

    public void objectsV2() {
        Optional<String> token = request.parameter("continuation-token");
        Optional<String> startAfter = request.parameter("start-after");
        String after = token.filter(text -> !text.isEmpty())
                .map(ObjectListing::keyOf)
                .or(() -> startAfter)
                .orElse("");
        call.then(objectsAfter(after), page -> {
            Xml result = result("ListBucketResult", query.encode(query.prefix()), page.next())
                    .with(
                            "KeyCount",
                            page.files().size() + page.commonPrefixes().size())
                    .with("ContinuationToken", token.orElse(null))
                    .with(
                            "NextContinuationToken",
                            page.next().map(ObjectListing::tokenOf).orElse(null))
                    .with("StartAfter", encoded(startAfter));
            call.answer(withEntries(
                    result,
                    page,
                    request.parameter("fetch-owner")
                            .filter("true"::equalsIgnoreCase)
                            .isPresent()));
        });
    }

    private CompletableFuture<ListPage> objectsAfter(String key) {
        return query.pageSize() == 0
                ? completedFuture(NO_OBJECTS)
                : call.bucket().listPageAsync(query.options(key));
    }

    private static String tokenOf(String key) {
        return TOKEN_MARK + Base64.getUrlEncoder().withoutPadding().encodeToString(key.getBytes(UTF_8));
    }

    private static String keyOf(String token) {
        String encoded = token.startsWith(TOKEN_MARK) ? token.substring(TOKEN_MARK.length()) : "";
        if (encoded.isEmpty()
                || !BaseEncoding.base64Url().canDecode(encoded)
                || !Utf8.isWellFormed(BaseEncoding.base64Url().decode(encoded))) {
            throw S3Exception.invalidArgument(
                    "continuation-token",
                    token,
                    "continuation-token must be the NextContinuationToken of an earlier page");
        }
        return new String(BaseEncoding.base64Url().decode(encoded), UTF_8);
    }

    private Xml withEntries(Xml result, ListPage page, boolean withOwner) {
        List<Xml> objects = page.files().stream()
                .map(file -> withContent(
                        Xml.of("Contents", key(file), modified(file), withOwner ? owner(file) : null), file))
                .toList();
        return result.withAll(objects).withAll(query.commonPrefixes(page.commonPrefixes()));
    }

    public void versions() {
        String keyMarker = request.parameter("key-marker").orElse("");
        Optional<String> versionMarker = request.parameter("version-id-marker").filter(id -> !id.isEmpty());
        if (versionMarker.isPresent() && keyMarker.isEmpty()) {
            throw S3Exception.invalidArgument(
                    "version-id-marker", versionMarker.get(), "version-id-marker needs a key-marker");
        }
        CompletableFuture<VersionPage> found = query.pageSize() == 0
                ? completedFuture(NO_VERSIONS)
                : call.bucket()
                        .versions()
                        .listPageAsync(query.options(keyMarker), versionMarker.map(BucketVersioning::parseId));
        call.then(
                found,
                page -> call.answer(result("ListVersionsResult", query.encode(query.prefix()), page.next())
                        .with("KeyMarker", query.encode(keyMarker))
                        .with("VersionIdMarker", versionMarker.orElse(""))
                        .with("NextKeyMarker", encoded(page.next()))
                        // Never "null": only the real id still tells its place when the client has deleted the version.
                        .with("NextVersionIdMarker", page.nextVersion().orElse(null))
                        .withAll(page.versions().stream().map(this::version).toList())
                        .withAll(query.commonPrefixes(page.commonPrefixes()))));
    }

    private Xml version(FileVersion version) {
        FileInfo file = version.file();
        Xml entry = Xml.of(
                version.marker() ? "DeleteMarker" : "Version",
                key(file),
                Xml.leaf("VersionId", BucketVersioning.idOf(file)),
                Xml.leaf("IsLatest", version.newest()),
                modified(file),
                owner(file));
        return version.marker() ? entry : withContent(entry, file);
    }

    private Xml result(String root, String prefix, Optional<String> next) {
        return query.echo(Xml.of(root)
                .with("Name", request.bucket())
                .with("Prefix", prefix)
                .with("MaxKeys", query.pageSize())
                .with("IsTruncated", next.isPresent()));
    }

    private @Nullable String encoded(Optional<String> key) {
        return key.map(query::encode).orElse(null);
    }

    private Xml key(FileInfo file) {
        return Xml.leaf("Key", query.encode(file.key()));
    }

    private static Xml modified(FileInfo file) {
        return Xml.leaf("LastModified", file.modifiedAt());
    }

    private Xml owner(FileInfo file) {
        return owners.computeIfAbsent(
                access.ownerOf(file.notes()),
                id -> AclXml.user("Owner", id, call.context().users()));
    }

    private Xml withContent(Xml entry, FileInfo file) {
        return entry.withAll(List.of(
                        Xml.leaf("ETag", ETag.quoted(file, call.bucketInfo())),
                        Xml.leaf("Size", file.sizeBytes()),
                        Xml.leaf("StorageClass", ObjectHeaders.storageClass(file.notes()))))
                .withAll(checksumKind(file));
    }

    /** Encryption conceals only the value of a checksum, so this needs no key. */
    private static List<Xml> checksumKind(FileInfo file) {
        return ObjectNote.CHECKSUM
                .in(file.notes())
                .filter(Checksum::isReadable)
                .map(Checksum::parse)
                .map(checksum -> List.of(
                        Xml.leaf("ChecksumAlgorithm", checksum.algorithm()), Xml.leaf("ChecksumType", checksum.type())))
                .orElse(List.of());
    }
}
