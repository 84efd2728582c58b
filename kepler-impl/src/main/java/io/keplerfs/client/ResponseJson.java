package io.keplerfs.client;

import com.google.gson.JsonObject;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.StrictJson;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.function.Function;
import okhttp3.Response;
import okio.BufferedSource;

/** Reads the JSON body of a response. */
final class ResponseJson {
    /** A full page of the longest keys and metadata is about 40 MB. */
    private static final long MAX_BYTES = 64L << 20;

    private ResponseJson() {}

    static <T> GatewayClient.ResponseReader<T> as(Codec<T> codec) {
        return response -> parsed(response, codec::read);
    }

    /** Parses a response. Everything that the parser or a record refuses becomes a ProtocolException. */
    static <T> T parsed(Response response, Function<JsonObject, T> parser) throws IOException {
        String json = text(response);
        try {
            return parser.apply(StrictJson.parseAnswer(json).getAsJsonObject());
        } catch (RuntimeException unexpected) {
            ProtocolException malformed = FileHeaders.malformed(response, String.valueOf(unexpected.getMessage()));
            malformed.initCause(unexpected);
            throw malformed;
        }
    }

    private static String text(Response response) throws IOException {
        BufferedSource body = response.body().source();
        if (body.request(MAX_BYTES + 1)) {
            throw new ProtocolException("the response to " + response.request().url() + " has more than " + MAX_BYTES
                    + " bytes. Request a smaller page");
        }
        return body.readUtf8();
    }
}
