package io.keplerfs.json;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.inner.PathChange;
import io.keplerfs.values.VersionId;
import java.util.List;

/** The requests in which a file system leaves a change to a node, and their answer. Each kind has a route of its own. */
public final class PathChangeJson {
    public static final Codec<VersionId> ANSWER =
            Codec.object(json -> json.field("version", id -> id, Codec.VERSION_ID));

    private PathChangeJson() {}

    public static String routeOf(PathChange change) {
        if (change instanceof PathChange.Move) {
            return "v1/moves/";
        }
        return change instanceof PathChange.Delete ? "v1/unlinks/" : "v1/attributes/";
    }

    public static JsonObject of(PathChange change) {
        JsonObject json = new JsonObject();
        if (change instanceof PathChange.Move move) {
            json.addProperty("to", move.targetKey());
            json.addProperty("replace", move.replaces());
        } else if (change instanceof PathChange.SetAttributes set) {
            JsonObject pairs = new JsonObject();
            set.notes().forEach(pairs::addProperty);
            json.add("pairs", pairs);
        }
        return json;
    }

    public static PathChange.Move move(JsonObject json) {
        allowOnly(json, "to", "replace");
        if (!(json.get("to") instanceof JsonPrimitive to && to.isString())) {
            throw new IllegalArgumentException("the field to needs the key of the target");
        }
        return new PathChange.Move(to.getAsString(), NotesJson.truth(json, "replace"));
    }

    public static PathChange delete(JsonObject json) {
        allowOnly(json);
        return new PathChange.Delete();
    }

    public static PathChange attributes(JsonObject json) {
        allowOnly(json, "pairs");
        return new PathChange.SetAttributes(NotesJson.notes(json).pairs());
    }

    private static void allowOnly(JsonObject json, String... names) {
        if (!List.of(names).containsAll(json.keySet())) {
            throw new IllegalArgumentException("the body has an unknown field. This call allows " + List.of(names));
        }
    }
}
