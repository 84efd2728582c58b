package io.keplerfs.cli.demo;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.JsonShapes;
import java.util.List;

/**
 * The result of one phase of the demo.
 *
 * @param name description of the phase
 * @param files number of files, including failed ones
 * @param bytes number of bytes written or read
 * @param nanos duration
 * @param problems description of each problem. Empty if the phase succeeded
 */
record PhaseResult(String name, int files, long bytes, long nanos, List<String> problems) {
    PhaseResult {
        problems = List.copyOf(problems);
    }

    boolean ok() {
        return problems.isEmpty();
    }

    String verdict() {
        return ok() ? "ok" : problems.size() + " WRONG";
    }

    JsonObject asJson() {
        JsonObject object = new JsonObject();
        object.addProperty("phase", name);
        object.addProperty("files", files);
        object.addProperty("bytes", bytes);
        object.addProperty("seconds", nanos / 1e9);
        object.addProperty("megabytesPerSecond", Amounts.megabytesPerSecond(bytes, nanos));
        object.addProperty("ok", ok());
        object.add("problems", JsonShapes.array(problems, JsonPrimitive::new));
        return object;
    }
}
