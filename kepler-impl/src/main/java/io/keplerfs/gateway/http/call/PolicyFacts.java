package io.keplerfs.gateway.http.call;

import com.google.common.net.InetAddresses;
import io.keplerfs.base.policy.AccessRequest;
import io.keplerfs.base.policy.ConditionKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Answers what the conditions of a policy ask about a request to the HTTP API. A caller can add any header to any request, so a
 * header has a value only where the route follows it. No route follows a header of S3.
 *
 * @param user empty for a caller without a key
 * @param listing the parameters of a listing, by their names in S3. Empty if they are unknown
 */
@NullMarked
record PolicyFacts(
        Exchange exchange, Optional<String> user, Optional<String> version, Optional<Map<String, String>> listing)
        implements AccessRequest.Facts {
    private static final Set<String> CONDITIONAL_ROUTES =
            Set.of("/v1/files/{bucket}/{key}", "/v1/appends/{bucket}/{key}", "/v1/uploads/{bucket}/{key}");

    PolicyFacts(Exchange exchange, Optional<String> user) {
        this(exchange, user, Optional.empty(), Optional.of(Map.of()));
    }

    PolicyFacts withVersion(String id) {
        return new PolicyFacts(exchange, user, Optional.of(id), listing);
    }

    PolicyFacts withListing(Optional<Map<String, String>> parameters) {
        return new PolicyFacts(exchange, user, version, parameters);
    }

    @Override
    public List<String> values(ConditionKey key) {
        Stream<String> values = switch (key.kind()) {
            case SOURCE_ADDRESS ->
                exchange.sender().client().stream()
                        .map(address -> InetAddresses.toAddrString(address).replaceFirst("%.*", ""));
            case SECURE_TRANSPORT -> Stream.of(String.valueOf(exchange.sender().tls()));
            case CURRENT_TIME -> Stream.of(exchange.now().toString());
            case EPOCH_TIME -> Stream.of(String.valueOf(exchange.now().getEpochSecond()));
            case HEADER ->
                follows(key.name()) ? Stream.ofNullable(exchange.headers().get(key.name())) : Stream.empty();
            case LIST_PARAMETER -> listing.map(parameters -> parameters.get(key.name())).stream();
            case VERSION_ID -> version.stream();
            case USER, EXISTING_TAG, REQUEST_TAG, REQUEST_TAG_NAMES -> Stream.empty();
        };
        return values.toList();
    }

    private boolean follows(String header) {
        return header.startsWith("if-")
                ? CONDITIONAL_ROUTES.contains(exchange.endpoint().template())
                : !header.startsWith("x-amz-");
    }

    /** A request is judged before its file is read. */
    @Override
    public boolean isUnknown(ConditionKey key) {
        return key.kind() == ConditionKey.Kind.EXISTING_TAG
                || (key.kind() == ConditionKey.Kind.SOURCE_ADDRESS
                        && exchange.sender().hasUnknownAddress())
                || (key.kind() == ConditionKey.Kind.LIST_PARAMETER && listing.isEmpty());
    }
}
