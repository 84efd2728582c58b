package io.keplerfs.base.wire;

import com.google.gson.JsonObject;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * The fields of the JSON object of a value. A shape calls one method for each field, and passes the results to the constructor of
 * the value. The same calls serve both directions. To read, a method returns the field of the JSON. To write, it writes what the
 * getter gives, and returns that. So fields are written in the order of the calls.
 */
public interface Fields<T> {
    /** A field that the reader needs. */
    <V> V field(String name, Function<T, V> getter, Codec<V> codec);

    /** A field that is left out if it is empty. */
    <V> Optional<V> optional(String name, Function<T, Optional<V>> getter, Codec<V> codec);

    /** A field that follows from the others, so the reader ignores it. It is left out if it is empty. */
    <V> void derived(String name, Function<T, Optional<V>> getter, Codec<V> codec);

    /** A field that is always written, but that the reader can miss. Older gateways may not send it. */
    default <V> V fieldOr(V missing, String name, Function<T, V> getter, Codec<V> codec) {
        return optional(name, getter.andThen(Optional::of), codec).orElse(missing);
    }

    /** A field that is left out if it has the usual value. */
    default <V> V fieldUnless(V usual, String name, Function<T, V> getter, Codec<V> codec) {
        return optional(name, value -> Optional.of(getter.apply(value)).filter(part -> !part.equals(usual)), codec)
                .orElse(usual);
    }

    /** The field {@code format} of stored data. The reader refuses another number. */
    default void format(int number) {
        if (field("format", value -> number, Codec.INT) != number) {
            throw new IllegalArgumentException("this release reads only format " + number);
        }
    }

    record Writing<T>(JsonOutput out, T value) implements Fields<T> {
        @Override
        public <V> V field(String name, Function<T, V> getter, Codec<V> codec) {
            V part = getter.apply(value);
            codec.write(out, name, part);
            return part;
        }

        @Override
        public <V> Optional<V> optional(String name, Function<T, Optional<V>> getter, Codec<V> codec) {
            Optional<V> part = getter.apply(value);
            part.ifPresent(present -> codec.write(out, name, present));
            return part;
        }

        @Override
        public <V> V fieldUnless(V usual, String name, Function<T, V> getter, Codec<V> codec) {
            V part = getter.apply(value);
            if (!Objects.equals(part, usual)) {
                codec.write(out, name, part);
            }
            return part;
        }

        @Override
        public <V> void derived(String name, Function<T, Optional<V>> getter, Codec<V> codec) {
            optional(name, getter, codec);
        }
    }

    record Reading<T>(JsonObject json) implements Fields<T> {
        @Override
        public <V> V field(String name, Function<T, V> getter, Codec<V> codec) {
            return read(name, codec)
                    .orElseThrow(() -> new IllegalArgumentException("the field '" + name + "' is missing"));
        }

        @Override
        public <V> Optional<V> optional(String name, Function<T, Optional<V>> getter, Codec<V> codec) {
            return read(name, codec);
        }

        @Override
        public <V> void derived(String name, Function<T, Optional<V>> getter, Codec<V> codec) {}

        private <V> Optional<V> read(String name, Codec<V> codec) {
            return Optional.ofNullable(json.get(name))
                    .filter(part -> !part.isJsonNull())
                    .map(codec::read);
        }
    }
}
