package io.keplerfs.examples.web;

import io.keplerfs.FileInfo;
import java.time.Instant;

/**
 * What the page knows of a picture. All of it is stored with the file, so the album needs no database.
 *
 * @param name name of the file that was uploaded
 * @param addedThrough the instance that took the upload
 */
record Picture(String id, String name, long sizeBytes, Instant addedAt, String addedThrough) {
    static final String NAME = "name";
    static final String INSTANCE = "instance";

    static Picture of(FileInfo file) {
        return new Picture(
                file.key(),
                file.metadata().getOrDefault(NAME, file.key()),
                file.sizeBytes(),
                file.modifiedAt(),
                file.metadata().getOrDefault(INSTANCE, ""));
    }
}
