package io.keplerfs.gateway.s3.object;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableMap;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Keeps the headers with which a client describes an object, and gives them back with each read. */
public final class ObjectHeaders {
    static final String STORAGE_CLASS = "x-amz-storage-class";

    private static final String METADATA = "x-amz-meta-";
    private static final int MAX_METADATA_BYTES = 2048;
    private static final String STANDARD = "STANDARD";
    private static final String REDIRECT = "x-amz-website-redirect-location";

    /** Each is kept byte for byte. */
    private static final Map<String, ObjectNote> KEPT = ImmutableMap.<String, ObjectNote>builder()
            .put("Cache-Control", ObjectNote.CACHE_CONTROL)
            .put("Content-Disposition", ObjectNote.CONTENT_DISPOSITION)
            .put("Content-Encoding", ObjectNote.CONTENT_ENCODING)
            .put("Content-Language", ObjectNote.CONTENT_LANGUAGE)
            .put("Expires", ObjectNote.EXPIRES)
            .put(REDIRECT, ObjectNote.REDIRECT_LOCATION)
            .build();

    /** What a parameter {@code response-...} may replace. */
    private static final List<String> OVERRIDABLE = List.of(
            "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Content-Type", "Expires");

    private static final CharMatcher PRINTABLE = CharMatcher.inRange(' ', '~');
    private static final CharMatcher IN_VALUE =
            PRINTABLE.or(CharMatcher.is('\t')).or(CharMatcher.inRange('\u0080', '\u00ff'));
    private static final CharMatcher IN_NAME =
            CharMatcher.inRange('!', '~').and(CharMatcher.noneOf("\"(),/:;<=>?@[\\]{}"));

    private ObjectHeaders() {}

    static String contentType(S3Request request) {
        return request.header("Content-Type").filter(type -> !type.isBlank()).orElse("binary/octet-stream");
    }

    /** The user's metadata. Several headers of one name are joined by commas. */
    static Map<String, String> metadata(S3Request request) {
        Map<String, String> metadata = new HashMap<>();
        int bytes = 0;
        for (Map.Entry<String, String> header : request.headers()) {
            if (header.getKey().regionMatches(true, 0, METADATA, 0, METADATA.length())) {
                String name = Ascii.toLowerCase(header.getKey().substring(METADATA.length()));
                metadata.merge(name, S3Request.headerText(header.getValue()), (first, next) -> first + "," + next);
                bytes += name.length() + header.getValue().length();
            }
        }
        if (bytes > MAX_METADATA_BYTES) {
            throw S3Error.METADATA_TOO_LARGE
                    .because("the metadata has " + bytes + " bytes, allowed are " + MAX_METADATA_BYTES)
                    .withDetail("Size", bytes)
                    .withDetail("MaxSizeAllowed", MAX_METADATA_BYTES);
        }
        return metadata;
    }

    /** Adds the storage class, and the headers that the store has no field for. */
    static Notes addTo(Notes notes, S3Request request) {
        Notes all = withStorageClass(notes, request.header(STORAGE_CLASS).orElse(STANDARD));
        for (Map.Entry<String, ObjectNote> kept : KEPT.entrySet()) {
            String value = String.join(",", request.headers().getAll(kept.getKey()));
            value = kept.getValue() == ObjectNote.CONTENT_ENCODING ? withoutFraming(value) : value;
            all = value.isEmpty() ? all : kept.getValue().set(all, value);
        }
        return all;
    }

    private static Notes withStorageClass(Notes notes, String name) {
        return switch (name) {
            case STANDARD -> notes;
            case "REDUCED_REDUNDANCY" -> ObjectNote.STORAGE_CLASS.set(notes, name);
            default ->
                throw S3Error.INVALID_STORAGE_CLASS
                        .because("the storage class must be STANDARD or REDUCED_REDUNDANCY, not '" + name + "'")
                        .withDetail("StorageClassRequested", name);
        };
    }

    private static String withoutFraming(String encodings) {
        return Splitter.on(',').splitToList(encodings).stream()
                .filter(encoding -> !Ascii.equalsIgnoreCase(encoding.strip(), "aws-chunked"))
                .collect(Collectors.joining(","))
                .strip();
    }

    /** Gives a copy the headers of its source. As at AWS, a redirect is never copied. */
    static Notes copy(Notes source, Notes target) {
        Notes all = target;
        for (ObjectNote note : KEPT.values()) {
            all = note == ObjectNote.REDIRECT_LOCATION ? all : note.copy(source, all);
        }
        return all;
    }

    public static String storageClass(Notes notes) {
        return ObjectNote.STORAGE_CLASS.in(notes).orElse(STANDARD);
    }

    /** Adds all that the writer has said about the object. The native API can store any text, so nothing is sent unchecked. */
    static void describe(FileInfo object, HttpHeaders answer) {
        answer.set("Content-Type", object.contentType().strip());
        describeKept(KEPT.keySet(), object.notes(), answer);
        ObjectNote.STORAGE_CLASS
                .in(object.notes())
                .filter(IN_NAME::matchesAllOf)
                .ifPresent(name -> answer.set(STORAGE_CLASS, name));
        int missing = 0;
        for (Map.Entry<String, String> pair : object.metadata().entrySet()) {
            if (IN_NAME.matchesAllOf(pair.getKey())) {
                answer.set(METADATA + pair.getKey(), encoded(pair.getValue()));
            } else {
                answer.set("x-amz-missing-meta", ++missing);
            }
        }
    }

    /** Adds what a cache needs from an answer 304. */
    static void describeCaching(Notes notes, HttpHeaders answer) {
        describeKept(List.of("Cache-Control", "Expires"), notes, answer);
    }

    private static void describeKept(Collection<String> names, Notes notes, HttpHeaders answer) {
        for (String name : names) {
            Objects.requireNonNull(KEPT.get(name))
                    .in(notes)
                    .ifPresent(
                            value -> answer.set(name, IN_VALUE.retainFrom(value).strip()));
        }
    }

    /** Encodes what is not ASCII by RFC 2047, as AWS does. */
    private static String encoded(String value) {
        return PRINTABLE.matchesAllOf(value)
                ? value.strip()
                : "=?UTF-8?B?" + Base64.getEncoder().encodeToString(value.getBytes(UTF_8)) + "?=";
    }

    /** The headers that the query wants in place of the stored ones. */
    static Map<String, String> overrides(S3Request request) {
        Map<String, String> overrides = new HashMap<>();
        if (!request.query().isEmpty()) {
            OVERRIDABLE.forEach(name -> request.parameter("response-" + Ascii.toLowerCase(name))
                    .ifPresent(value ->
                            overrides.put(name, new String(value.strip().getBytes(UTF_8), ISO_8859_1))));
        }
        if (!overrides.values().stream().allMatch(IN_VALUE::matchesAllOf)) {
            throw S3Error.INVALID_ARGUMENT.because("a parameter response-... may have no control characters");
        }
        return overrides;
    }

    static void describeChecksum(Checksum checksum, Checksum.Type type, HttpHeaders answer) {
        answer.set(checksum.algorithm().header(), checksum.value()).set("x-amz-checksum-type", type.name());
    }
}
