package io.keplerfs.spring.mapping;

import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Takes the keys of one attachment from an entity in memory. It loads nothing from the database.
 *
 * @param root the attribute of the entity that has the attachment, or leads to it
 */
record KeyReader(String bucket, String root, boolean isInCollection, Function<Object, Stream<?>> values) {}
