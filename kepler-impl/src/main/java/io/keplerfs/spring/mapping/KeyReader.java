package io.keplerfs.spring.mapping;

import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/** Takes the keys of one attachment from objects in memory. It loads nothing from the database. */
record KeyReader(String bucket, Route route) {
    /**
     * The way to a place of the mapping.
     *
     * @param holder the nearest thing on that way whose former value Hibernate tells: the role of a collection, or else the name of an
     *     attribute of the entity
     */
    record Route(Function<Object, Stream<?>> fromEntity, String holder, Function<Object, Stream<?>> fromHolder) {
        static final Route ENTITY = new Route(Stream::of, "", Stream::of);

        Route through(Function<Object, Stream<?>> next) {
            return new Route(join(fromEntity, next), holder, join(fromHolder, next));
        }

        Route heldBy(String name) {
            return new Route(fromEntity, name, Stream::of);
        }

        private static Function<Object, Stream<?>> join(
                Function<Object, Stream<?>> first, Function<Object, Stream<?>> next) {
            return start -> first.apply(start).<Object>flatMap(next).filter(Objects::nonNull);
        }
    }
}
