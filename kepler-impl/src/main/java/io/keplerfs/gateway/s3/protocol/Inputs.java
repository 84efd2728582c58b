package io.keplerfs.gateway.s3.protocol;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableMap;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Refuses the parameters and headers that an operation would pass over although they change what the client means. {@link XmlSchema} does
 * the same for documents. All others are ignored as at AWS, because browsers, proxies and SDKs add their own.
 */
public final class Inputs {
    private static final String VERSION = "versionId";
    private static final String PART = "partNumber";

    /** HTTP defines If-Modified-Since only for reads, and says to ignore it elsewhere. */
    private static final List<String> CONDITIONS = List.of("If-Match", "If-None-Match", "If-Unmodified-Since");

    private static final Pattern RANGE_FROM_START = Pattern.compile("bytes 0-([0-9]{1,18})/([0-9]{1,18})");

    /** Clients repeat the headers of a large put in each of its steps. Its condition counts at the completion. */
    private static final Set<Operation> CHANGE_NO_OBJECT =
            Set.of(Operation.UPLOAD_PART, Operation.UPLOAD_PART_COPY, Operation.ABORT_MULTIPART_UPLOAD);

    private static final Set<Operation> ADD_A_VERSION = Set.of(
            Operation.PUT_OBJECT,
            Operation.COPY_OBJECT,
            Operation.CREATE_MULTIPART_UPLOAD,
            Operation.UPLOAD_PART,
            Operation.UPLOAD_PART_COPY,
            Operation.COMPLETE_MULTIPART_UPLOAD);

    private static final List<String> MARKERS_OF_V2 = List.of("continuation-token", "start-after");

    /** Headers of features that KeplerFS lacks, each with the value that asks for nothing. */
    private static final Map<String, String> NOT_BUILT = ImmutableMap.<String, String>builder()
            .put("x-amz-bucket-namespace", "global")
            .put("x-amz-if-match-initiated-time", "")
            .put("x-amz-if-match-last-modified-time", "")
            .put("x-amz-if-match-size", "")
            .put("x-amz-object-lock-event-hold", "OFF")
            .put("x-amz-object-lock-event-hold-duration-days", "")
            .put("x-amz-object-lock-event-hold-duration-years", "")
            .put("x-amz-rename-source", "")
            .put("x-amz-write-offset-bytes", "")
            .build();

    private static final List<String> FLAGS =
            List.of("x-amz-bucket-object-lock-enabled", "x-amz-skip-destination-validation");

    private static final Map<String, Operation> BY_TITLE = Arrays.stream(Operation.values())
            .collect(Collectors.toUnmodifiableMap(Operation::toString, Function.identity()));

    private Inputs() {}

    public static void check(Operation operation, S3Request request) {
        if (operation == Operation.PREFLIGHT || operation == Operation.WEBSITE) {
            return;
        }
        request.query().forEach(parameter -> checkParameter(operation, request, parameter));
        if (writes(operation)) {
            checkCopy(operation, request);
            checkHeaders(operation, request);
        }
    }

    /** Which of the parameters that choose a target, and which of the conditions, an operation takes. */
    private static Set<String> takenBy(Operation operation) {
        return switch (operation) {
            case GET_OBJECT, HEAD_OBJECT -> Set.of(VERSION, PART);
            case GET_OBJECT_ATTRIBUTES,
                    GET_OBJECT_ACL,
                    PUT_OBJECT_ACL,
                    GET_OBJECT_TAGGING,
                    PUT_OBJECT_TAGGING,
                    DELETE_OBJECT_TAGGING,
                    GET_OBJECT_RETENTION,
                    PUT_OBJECT_RETENTION,
                    GET_OBJECT_LEGAL_HOLD,
                    PUT_OBJECT_LEGAL_HOLD -> Set.of(VERSION);
            case DELETE_OBJECT -> Set.of(VERSION, "If-Match");
            case PUT_OBJECT, COPY_OBJECT, COMPLETE_MULTIPART_UPLOAD -> Set.of("If-Match", "If-None-Match");
            case UPLOAD_PART, UPLOAD_PART_COPY -> Set.of(PART);
            case LIST_OBJECTS -> Set.of("list-type");
            default -> Set.of();
        };
    }

    private static boolean writes(Operation operation) {
        return !operation.method().equals("GET") && !operation.method().equals("HEAD");
    }

    private static void checkParameter(Operation operation, S3Request request, S3Request.Parameter parameter) {
        String name = parameter.name();
        String value = parameter.value();
        if (name.equals(operation.subResource()) || takenBy(operation).contains(name)) {
            if (!request.parameter(name).orElseThrow().equals(value)) {
                throw S3Exception.invalidArgument(name, value, "a request may have only one " + name);
            }
        } else if (isStray(operation, request, name, value)) {
            throw S3Exception.invalidArgument(name, value, operation + " does not take the parameter " + name);
        }
        switch (name) {
            case "x-id" -> checkIntention(operation, value);
            case "max-directory-buckets" -> throw S3Error.NOT_IMPLEMENTED.because("KeplerFS has no directory buckets");
            default -> {}
        }
    }

    private static boolean isStray(Operation operation, S3Request request, String name, String value) {
        if (writes(operation)) {
            return Router.isSubResource(name) || misleadsWrite(operation, Ascii.toLowerCase(name), value);
        }
        // A client that pages only with the marker of the other listing would get the first page for ever.
        return !value.isEmpty()
                && switch (operation) {
                    case LIST_OBJECTS -> MARKERS_OF_V2.contains(name) && !request.hasParameter("marker");
                    case LIST_OBJECTS_V2 ->
                        name.equals("marker") && MARKERS_OF_V2.stream().noneMatch(request::hasParameter);
                    default -> false;
                };
    }

    /** Whether the write would hit more or something else than its client means, if it passed over this parameter. */
    private static boolean misleadsWrite(Operation operation, String lowerName, String value) {
        boolean hasNoSubResource = operation.subResource().isEmpty();
        boolean destroys = hasNoSubResource || operation.method().equals("DELETE");
        return switch (lowerName) {
            // A new object gets a version of its own, whichever the request names.
            case "versionid" -> !ADD_A_VERSION.contains(operation) && (destroys || !value.isEmpty());
            case "partnumber", "uploadid" -> destroys;
            // A name without a value may be a sub-resource that AWS has added, or one with a typo.
            default ->
                hasNoSubResource
                        && value.isEmpty()
                        && !lowerName.isEmpty()
                        && !lowerName.startsWith("x-")
                        && !lowerName.startsWith("content-");
        };
    }

    /** SDKs name the operation that they mean. An abort that has lost its upload id must not delete the object. */
    private static void checkIntention(Operation operation, String named) {
        Operation meant = BY_TITLE.getOrDefault(named, operation);
        if (meant != operation && meant.method().equals(operation.method())) {
            throw S3Exception.invalidArgument(
                    "x-id", named, "the request lacks a part of " + meant + ", and would be " + operation);
        }
    }

    private static void require(boolean valid, S3Request.Parameter parameter, String allowed) {
        if (!valid) {
            throw S3Exception.invalidArgument(
                    parameter.name(), parameter.value(), parameter.name() + " must be " + allowed);
        }
    }

    private static boolean isFlag(String value) {
        return value.isEmpty() || Ascii.equalsIgnoreCase(value, "true") || Ascii.equalsIgnoreCase(value, "false");
    }

    private static void checkCopy(Operation operation, S3Request request) {
        if (operation == Operation.CREATE_BUCKET && request.hasHeader(CopySourceHeader.NAME)) {
            throw S3Error.INVALID_REQUEST.because("a copy needs the key of its target");
        }
        String range = CopySourceHeader.NAME + "-range";
        if (operation == Operation.COPY_OBJECT && request.hasHeader(range)) {
            throw S3Exception.invalidArgument(
                    range, request.header(range).orElseThrow(), "only UploadPartCopy copies a range");
        }
    }

    private static void checkHeaders(Operation operation, S3Request request) {
        NOT_BUILT.forEach((name, nothing) -> {
            String value = request.header(name).orElse("");
            if (!value.isEmpty() && !value.equals(nothing)) {
                throw notImplemented(operation, name);
            }
        });
        for (String name : CONDITIONS) {
            if (request.hasHeader(name)
                    && !takenBy(operation).contains(name)
                    && !CHANGE_NO_OBJECT.contains(operation)) {
                throw notImplemented(operation, name);
            }
        }
        // The fragment would replace the whole object.
        if (operation == Operation.PUT_OBJECT
                && !request.header("Content-Range").map(Inputs::isWhole).orElse(true)) {
            throw notImplemented(operation, "Content-Range");
        }
        for (String name : FLAGS) {
            String value = request.header(name).orElse("");
            require(isFlag(value), new S3Request.Parameter(name, value), "true or false");
        }
    }

    private static boolean isWhole(String contentRange) {
        Matcher range = RANGE_FROM_START.matcher(contentRange);
        return range.matches() && Long.parseLong(range.group(1)) + 1 == Long.parseLong(range.group(2));
    }

    private static S3Exception notImplemented(Operation operation, String header) {
        return S3Error.NOT_IMPLEMENTED
                .because("KeplerFS does not implement " + operation + " with the header " + header)
                .withDetail("Header", header);
    }
}
