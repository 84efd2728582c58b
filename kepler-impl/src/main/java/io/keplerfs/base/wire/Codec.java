package io.keplerfs.base.wire;

import com.google.common.collect.Maps;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** Writes and reads the JSON of one type. Writing builds no tree, because a page has a thousand files. Immutable. */
public final class Codec<T> {
    public static final Codec<String> TEXT = new Codec<>(JsonOutput::value, JsonElement::getAsString);
    public static final Codec<Boolean> BOOLEAN = new Codec<>(JsonOutput::value, JsonElement::getAsBoolean);
    public static final Codec<Integer> INT =
            new Codec<>((out, number) -> out.value(number.longValue()), JsonElement::getAsInt);
    public static final Codec<Long> LONG =
            new Codec<>((out, number) -> out.value(number.longValue()), JsonElement::getAsLong);
    public static final Codec<Double> DOUBLE =
            new Codec<>((out, number) -> out.jsonValue(number.toString()), JsonElement::getAsDouble);
    public static final Codec<Map<String, String>> PAIRS = new Codec<>(Codec::writePairs, Codec::readPairs);
    public static final Codec<Map<String, String>> SORTED_PAIRS = PAIRS.map(TreeMap::new, pairs -> pairs);
    public static final Codec<Instant> TIME = TEXT.map(JsonTime::format, JsonTime::parse);
    public static final Codec<NodeId> NODE_ID = TEXT.map(NodeId::toString, NodeId::parse);
    public static final Codec<VersionId> VERSION_ID = TEXT.map(VersionId::toString, VersionId::parse);

    private final Writer<T> writer;
    private final Function<JsonElement, T> reader;

    /** Writes one value. */
    public interface Writer<T> {
        void write(JsonOutput out, T value);
    }

    public Codec(Writer<T> writer, Function<JsonElement, T> reader) {
        this.writer = writer;
        this.reader = reader;
    }

    /** An object. Its shape names each field once, and builds the value from what {@link Fields} returns. */
    public static <T> Codec<T> object(Function<Fields<T>, T> shape) {
        return new Codec<>(
                (out, value) -> {
                    T unusedCopy = shape.apply(new Fields.Writing<>(out.beginObject(), value));
                    out.endObject();
                },
                json -> shape.apply(new Fields.Reading<>(json.getAsJsonObject())));
    }

    /** An object that is converted as a tree, such as one that requests also carry, and whose reader is strict. */
    public static <T> Codec<T> ofTree(Function<T, JsonObject> writer, Function<JsonObject, T> reader) {
        return new Codec<>(
                (out, value) -> out.jsonValue(writer.apply(value).toString()),
                json -> reader.apply(json.getAsJsonObject()));
    }

    /** A constant as a word such as {@code anti-entropy}. */
    public static <E extends Enum<E>> Codec<E> word(Class<E> type) {
        return TEXT.map(
                constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', '-'),
                word -> Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_')));
    }

    /** Another type that has the JSON of this one. */
    public <U> Codec<U> map(Function<U, T> toThis, Function<T, U> fromThis) {
        return new Codec<>((out, value) -> writer.write(out, toThis.apply(value)), reader.andThen(fromThis));
    }

    public Codec<List<T>> list() {
        return new Codec<>(
                (out, values) -> {
                    out.beginArray();
                    for (T value : values) {
                        writer.write(out, value);
                    }
                    out.endArray();
                },
                json -> JsonTrees.elements(json.getAsJsonArray()).stream()
                        .map(reader)
                        .toList());
    }

    /** An object whose only field is a list of these values. */
    public Codec<List<T>> listIn(String name) {
        return object(json -> json.field(name, Function.identity(), list()));
    }

    /** As {@link #listIn(String)}, behind the number of a {@linkplain Fields#format format}. */
    public Codec<List<T>> listIn(int format, String name) {
        return object(json -> {
            json.format(format);
            return json.field(name, Function.identity(), list());
        });
    }

    /** Returns the JSON as one line, with its line feed. */
    public String write(T value) {
        return new String(bytes(value), StandardCharsets.UTF_8);
    }

    /** As {@link #write(Object)}, in UTF-8. */
    public byte[] bytes(T value) {
        return bytes(value, new JsonOutput(false));
    }

    private byte[] bytes(T value, JsonOutput out) {
        writer.write(out, value);
        return out.toLine();
    }

    /** As {@link #write(Object)}, without the line feed. */
    public String text(T value) {
        return write(value).stripTrailing();
    }

    /** Reads stored text. Empty if it is anything but the JSON of this type. */
    public Optional<T> parse(String text) {
        try {
            return Optional.of(read(StrictJson.parseAnswer(text)));
        } catch (RuntimeException malformed) { // Gson has a type for each way in which a tree can differ
            return Optional.empty();
        }
    }

    /** Returns the JSON of an object, for a caller that adds fields. */
    public JsonObject tree(T value) {
        return JsonTrees.parse(new String(bytes(value, new JsonOutput(true)), StandardCharsets.UTF_8))
                .getAsJsonObject();
    }

    /** Ignores unknown fields, so that gateways can be newer. Throws a RuntimeException for a missing or malformed one. */
    public T read(JsonElement json) {
        return reader.apply(json);
    }

    void write(JsonOutput out, String name, T value) {
        writer.write(out.name(name), value);
    }

    private static void writePairs(JsonOutput out, Map<String, String> pairs) {
        out.beginObject();
        for (Map.Entry<String, String> pair : pairs.entrySet()) {
            out.name(pair.getKey()).value(pair.getValue());
        }
        out.endObject();
    }

    private static Map<String, String> readPairs(JsonElement json) {
        JsonObject pairs = json.getAsJsonObject();
        return pairs.size() == 0
                ? Map.of()
                : Map.copyOf(Maps.transformValues(JsonTrees.members(pairs), JsonElement::getAsString));
    }
}
