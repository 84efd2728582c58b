package io.keplerfs.access;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeyPage;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.text.Excerpt;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Converts access keys to and from the JSON of docs/reference/http.md, for gateway and client. Readers throw IllegalArgumentException for a
 * value of the wrong type. Their messages repeat no secret.
 */
public final class AccessJson {
    public static final Codec<AccessKey> KEY = Codec.ofTree(AccessJson::of, AccessJson::key);
    public static final Codec<List<AccessKey>> KEYS = KEY.listIn("accessKeys");

    public static final Codec<AccessKeyPage> KEY_PAGE = Codec.ofTree(
            page -> {
                JsonObject json = KEYS.tree(page.keys());
                page.next().ifPresent(next -> json.addProperty("next", next));
                return json;
            },
            json -> new AccessKeyPage(
                    KEYS.read(json), Optional.ofNullable(json.get("next")).map(JsonElement::getAsString)));

    public static final Codec<List<AccessKeys.Created>> SECRETS = Codec.<AccessKeys.Created>object(
                    json -> new AccessKeys.Created(
                            json.field("key", AccessKeys.Created::key, KEY),
                            json.field("secret", AccessKeys.Created::secret, Codec.TEXT)))
            .listIn("accessKeys");

    /** The right {@link Right#OFFLINE} stands beside the object of the others, in which older clients refuse an unknown field. */
    public static final String OFFLINE = Right.OFFLINE.word();

    private static final List<Right> IN_OBJECT = List.of(Right.READ, Right.WRITE, Right.BUCKETS, Right.OPERATE);

    private AccessJson() {}

    public static JsonObject of(AccessKey key) {
        JsonObject json = of(new AccessKeyOptions(
                Optional.of(key.name()),
                Optional.of(key.rights()),
                key.expiresAt(),
                Optional.of(key.disabled()),
                Optional.of(key.user())));
        json.addProperty("id", key.id());
        json.addProperty("createdAt", time(key.createdAt()));
        return json;
    }

    public static AccessKey key(JsonObject json) {
        AccessKeyOptions options = options(json);
        return new AccessKey(
                required(json, "id"),
                required(json, "name"),
                options.rights().orElseThrow(),
                time(required(json, "createdAt")),
                options.expiresAt(),
                options.disabled().orElseThrow(),
                options.user().orElseGet(() -> User.of(required(json, "id"))));
    }

    public static JsonObject of(AccessKeyOptions options) {
        JsonObject json = new JsonObject();
        options.name().ifPresent(name -> json.addProperty("name", name));
        options.rights().ifPresent(rights -> json.add("rights", of(rights)));
        options.rights()
                .filter(rights -> rights.allows(Right.OFFLINE, Rights.EVERY_BUCKET))
                .ifPresent(rights -> json.addProperty(OFFLINE, true));
        options.expiresAt()
                .ifPresent(end -> json.addProperty("expiresAt", end.equals(AccessKeyOptions.NEVER) ? null : time(end)));
        options.disabled().ifPresent(disabled -> json.addProperty("disabled", disabled));
        options.user().ifPresent(user -> json.add("user", of(user)));
        return json;
    }

    public static AccessKeyOptions options(JsonObject json) {
        Optional<Instant> end = JsonNull.INSTANCE.equals(json.get("expiresAt"))
                ? Optional.of(AccessKeyOptions.NEVER)
                : text(json, "expiresAt").map(AccessJson::time);
        if (json.has(OFFLINE) && !json.has("rights")) {
            throw new IllegalArgumentException("the field offline is a part of the rights. Send the field rights too");
        }
        boolean isOffline = truth(json, OFFLINE).orElse(false);
        return new AccessKeyOptions(
                text(json, "name"),
                field(json, "rights", JsonElement::isJsonObject, "an object such as {\"read\":[\"logs-*\"]}")
                        .map(rights -> rights(rights.getAsJsonObject()))
                        .map(rights -> isOffline ? rights.with(Right.OFFLINE, Rights.EVERY_BUCKET) : rights),
                end,
                truth(json, "disabled"),
                field(json, "user", JsonElement::isJsonObject, "an object such as {\"id\":\"alice\"}")
                        .map(user -> user(user.getAsJsonObject())));
    }

    private static JsonObject of(User user) {
        JsonObject json = new JsonObject();
        json.addProperty("id", user.id());
        json.addProperty("displayName", user.displayName());
        user.email().ifPresent(email -> json.addProperty("email", email));
        return json;
    }

    private static User user(JsonObject json) {
        allowOnly(json, "id", "displayName", "email");
        String id = required(json, "id");
        return new User(id, text(json, "displayName").orElse(id), text(json, "email"));
    }

    public static JsonObject of(Rights rights) {
        JsonObject json = new JsonObject();
        for (Right right : IN_OBJECT) {
            JsonArray patterns = new JsonArray();
            rights.patterns(right).forEach(patterns::add);
            json.add(right.word(), right == Right.OPERATE ? new JsonPrimitive(patterns.size() > 0) : patterns);
        }
        return json;
    }

    private static Rights rights(JsonObject json) {
        allowOnly(json, IN_OBJECT.stream().map(Right::word).toArray(String[]::new));
        List<Rights.Grant> grants = new ArrayList<>();
        for (Right right : List.of(Right.READ, Right.WRITE, Right.BUCKETS)) {
            field(json, right.word(), AccessJson::isListOfTexts, "a list such as [\"logs-*\"]")
                    .ifPresent(list -> list.getAsJsonArray()
                            .forEach(pattern -> grants.add(new Rights.Grant(right, pattern.getAsString()))));
        }
        Rights rights = new Rights(grants);
        return truth(json, Right.OPERATE.word()).orElse(false)
                ? rights.with(Right.OPERATE, Rights.EVERY_BUCKET)
                : rights;
    }

    /** Refuses fields with other names, so that no typo is ignored. */
    public static void allowOnly(JsonObject json, String... names) {
        for (String name : json.keySet()) {
            if (!List.of(names).contains(name)) {
                throw new IllegalArgumentException(
                        "unknown field '" + Excerpt.of(name) + "'. Allowed are " + String.join(", ", names));
            }
        }
    }

    public static String required(JsonObject json, String name) {
        return text(json, name).orElseThrow(() -> new IllegalArgumentException("the field " + name + " is missing"));
    }

    /** A text, or the digits of a number. */
    public static Optional<String> text(JsonObject json, String name) {
        return field(json, name, JsonElement::isJsonPrimitive, "a single value").map(JsonElement::getAsString);
    }

    private static Optional<Boolean> truth(JsonObject json, String name) {
        return field(json, name, value -> value instanceof JsonPrimitive single && single.isBoolean(), "true or false")
                .map(JsonElement::getAsBoolean);
    }

    private static boolean isListOfTexts(JsonElement value) {
        return value instanceof JsonArray list
                && JsonTrees.elements(list).stream()
                        .allMatch(one -> one instanceof JsonPrimitive single && single.isString());
    }

    private static Optional<JsonElement> field(
            JsonObject json, String name, Predicate<JsonElement> valid, String needed) {
        JsonElement value = json.get(name);
        if (value != null && !valid.test(value)) {
            throw new IllegalArgumentException("the field " + name + " must be " + needed);
        }
        return Optional.ofNullable(value);
    }

    private static String time(Instant time) {
        return new DateTimeFormatterBuilder()
                .appendInstant(3)
                .toFormatter(Locale.ROOT)
                .format(time);
    }

    private static Instant time(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeException malformed) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(text) + "' is not a time such as 2030-01-31T12:00:00Z", malformed);
        }
    }
}
