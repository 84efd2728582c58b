package io.keplerfs.spring;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.wire.JsonTrees;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/** Turns the outcome of a call into an answer of the actuator. Operators read it, so a refusal keeps its message. */
final class EndpointAnswer {
    interface Call {
        JsonObject run() throws KeplerException;
    }

    private EndpointAnswer() {}

    static WebEndpointResponse<Object> of(Call call) {
        try {
            return new WebEndpointResponse<>(plain(call.run()));
        } catch (InvalidRequestException | IllegalArgumentException invalid) {
            return refusal(400, invalid);
        } catch (ForbiddenException forbidden) {
            return refusal(403, forbidden);
        } catch (NotFoundException unknown) {
            return refusal(404, unknown);
        } catch (PreconditionFailedException impossible) {
            return refusal(412, impossible);
        } catch (KeplerException unanswered) {
            return refusal(unanswered instanceof IndeterminateException ? 504 : 503, unanswered);
        }
    }

    private static WebEndpointResponse<Object> refusal(int status, Exception cause) {
        return new WebEndpointResponse<>(Map.of("message", PropertyNames.translate(cause)), status);
    }

    /** Maps, lists and numbers look the same with every JSON library that the application may use. */
    private static @Nullable Object plain(JsonElement json) {
        if (json instanceof JsonObject object) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            JsonTrees.members(object).forEach((name, value) -> fields.put(name, plain(value)));
            return fields;
        } else if (json instanceof JsonArray array) {
            List<@Nullable Object> elements = new ArrayList<>();
            array.forEach(element -> elements.add(plain(element)));
            return elements;
        } else if (json instanceof JsonPrimitive value) {
            if (value.isNumber()) {
                return value.getAsBigDecimal();
            }
            return value.isBoolean() ? value.getAsBoolean() : value.getAsString();
        }
        return null;
    }
}
