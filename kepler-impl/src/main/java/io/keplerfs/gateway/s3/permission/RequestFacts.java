package io.keplerfs.gateway.s3.permission;

import com.google.common.net.InetAddresses;
import io.keplerfs.Notes;
import io.keplerfs.base.policy.AccessRequest;
import io.keplerfs.base.policy.ConditionKey;
import io.keplerfs.gateway.s3.protocol.CopySourceHeader;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.protocol.Tags;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Answers what the conditions of a policy ask about a request. A caller can add any parameter to any request, so a key has a value
 * only in the operations that follow it.
 *
 * @param object the notes of the object, if the operation has read it
 * @param newTags the tags that the request gives to the object
 * @param listing the parameters of the listing that is judged
 */
record RequestFacts(
        S3Request request,
        Operation operation,
        Instant now,
        Optional<String> versionId,
        Notes object,
        Supplier<Tags> newTags,
        Function<String, Optional<String>> listing)
        implements AccessRequest.Facts {

    static RequestFacts of(S3Request request, Operation operation, Instant now) {
        Need need = Need.of(operation, false);
        boolean takesVersion = need.isAboutObject() || operation == Operation.DELETE_OBJECT;
        return new RequestFacts(
                request,
                operation,
                now,
                request.parameter("versionId").filter(id -> takesVersion && operation != Operation.WEBSITE),
                Notes.NONE,
                () -> Tags.of(request),
                name -> need == Need.TO_LIST ? request.parameter(name) : Optional.empty());
    }

    RequestFacts withVersion(Optional<String> id) {
        return new RequestFacts(request, operation, now, id, object, newTags, listing);
    }

    RequestFacts withObject(Notes notes) {
        return new RequestFacts(request, operation, now, versionId, notes, newTags, listing);
    }

    RequestFacts withNewTags(Tags tags) {
        return new RequestFacts(request, operation, now, versionId, object, () -> tags, listing);
    }

    /** The facts of a listing that would show whether this key exists. */
    RequestFacts ofListing(String key) {
        return new RequestFacts(
                request,
                Operation.LIST_OBJECTS,
                now,
                Optional.empty(),
                Notes.NONE,
                newTags,
                name -> name.equals("prefix") ? Optional.of(key) : Optional.empty());
    }

    String action() {
        return versionId.isPresent() ? operation.actionOnVersion() : operation.action();
    }

    @Override
    public List<String> values(ConditionKey key) {
        Stream<String> values = switch (key.kind()) {
            case USER -> Stream.empty();
            case SOURCE_ADDRESS ->
                request.sender().client().stream()
                        .map(address -> InetAddresses.toAddrString(address).replaceFirst("%.*", ""));
            case SECURE_TRANSPORT -> Stream.of(String.valueOf(request.sender().tls()));
            case CURRENT_TIME -> Stream.of(now.toString());
            case EPOCH_TIME -> Stream.of(String.valueOf(now.getEpochSecond()));
            case HEADER -> header(key.name()).stream();
            case LIST_PARAMETER -> listing.apply(key.name()).stream();
            case VERSION_ID -> versionId.stream();
            case EXISTING_TAG -> Stream.ofNullable(Tags.of(object).values().get(key.name()));
            case REQUEST_TAG -> Stream.ofNullable(newTags.get().values().get(key.name()));
            case REQUEST_TAG_NAMES -> newTags.get().values().keySet().stream();
        };
        return values.toList();
    }

    /** AWS knows only {@code If-None-Match: *} for writes, so policies take any such header as a promise to overwrite nothing. */
    private Optional<String> header(String name) {
        return request.header(name)
                .filter(value -> !name.equals("if-none-match") || value.equals("*"))
                .map(value -> text(name, value));
    }

    /** A source has many spellings, and a Deny must match them all. */
    private static String text(String header, String value) {
        return header.equals(CopySourceHeader.NAME)
                ? CopySourceHeader.parse(value).path()
                : S3Request.headerText(value);
    }

    /** The operations below replace or delete an object without reading it. */
    @Override
    public boolean isUnknown(ConditionKey key) {
        if (key.kind() == ConditionKey.Kind.SOURCE_ADDRESS) {
            return request.sender().hasUnknownAddress();
        }
        return key.kind() == ConditionKey.Kind.EXISTING_TAG
                && switch (operation) {
                    case PUT_OBJECT,
                            POST_OBJECT,
                            COPY_OBJECT,
                            CREATE_MULTIPART_UPLOAD,
                            COMPLETE_MULTIPART_UPLOAD,
                            DELETE_OBJECT,
                            DELETE_OBJECTS -> true;
                    default -> false;
                };
    }

    /** CreateMultipartUpload has described the object. Later requests of the upload add only bytes, or sources of bytes. */
    @Override
    public boolean isSettled(ConditionKey key) {
        boolean continuesUpload = operation == Operation.UPLOAD_PART
                || operation == Operation.UPLOAD_PART_COPY
                || operation == Operation.COMPLETE_MULTIPART_UPLOAD;
        return continuesUpload
                && switch (key.kind()) {
                    case REQUEST_TAG, REQUEST_TAG_NAMES -> true;
                    case HEADER ->
                        key.name().startsWith("x-amz-")
                                && !key.name().startsWith(CopySourceHeader.NAME)
                                && !key.name().equals("x-amz-content-sha256");
                    default -> false;
                };
    }
}
