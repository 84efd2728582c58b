package io.keplerfs.gateway.http.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Credentials;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The key in the Authorization header of a request. Nobody has checked it yet.
 *
 * @param id id of the key
 * @param credentials id and secret
 */
record ShownKey(String id, Credentials credentials) {
    private static final Pattern BEARER = Pattern.compile("(?i:Bearer) +kfs_([^_]+)_(.+)");
    private static final Pattern BASIC = Pattern.compile("(?i:Basic) +(\\S+)");
    private static final Pattern USER_AND_PASSWORD = Pattern.compile("([^:_]+):(.+)");

    /** Far more than the longest id and secret need. */
    private static final int MAX_CHARACTERS = 512;

    /** Reads bearer or basic authentication. Empty if the request has neither, or a malformed one. */
    static Optional<ShownKey> of(HttpHeaders headers) {
        List<String> values = headers.getAll(HttpHeaderNames.AUTHORIZATION);
        if (values.size() != 1 || values.get(0).length() > MAX_CHARACTERS) {
            return Optional.empty();
        }
        try {
            Matcher basic = BASIC.matcher(values.get(0));
            Matcher pair = basic.matches()
                    ? USER_AND_PASSWORD.matcher(new String(Base64.getDecoder().decode(basic.group(1)), UTF_8))
                    : BEARER.matcher(values.get(0));
            return pair.matches()
                    ? Optional.of(new ShownKey(pair.group(1), Credentials.of(pair.group(1), pair.group(2))))
                    : Optional.empty();
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }
}
