package io.keplerfs.http;

import com.google.common.io.CharStreams;
import com.google.gson.stream.JsonWriter;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListPage;
import io.keplerfs.Notes;
import io.keplerfs.VersionPage;
import io.keplerfs.access.Caller;
import io.keplerfs.values.VersionId;
import io.keplerfs.web.Reply;
import io.keplerfs.wire.NotesJson;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Writes files and their listings as the JSON of docs/reference/http.md. It builds no tree, because a page has a thousand files.
 *
 * @param caller decides which notes are shown
 */
record FileJson(Caller caller) {
    Reply file(HttpResponseStatus status, FileInfo file) {
        return reply(status, out -> write(out, file));
    }

    Reply page(ListPage page) {
        return reply(HttpResponseStatus.OK, out -> {
            out.beginObject().name("files").beginArray();
            for (FileInfo file : page.files()) {
                write(out, file);
            }
            writeEnd(out.endArray(), page.commonPrefixes(), page.next());
        });
    }

    Reply version(FileVersion version) {
        return reply(HttpResponseStatus.OK, out -> write(out, version));
    }

    Reply versions(VersionPage page) {
        return reply(HttpResponseStatus.OK, out -> {
            out.beginObject().name("versions").beginArray();
            for (FileVersion version : page.versions()) {
                write(out, version);
            }
            out.endArray()
                    .name("nextVersion")
                    .value(page.nextVersion().map(VersionId::toString).orElse(null));
            writeEnd(out, page.commonPrefixes(), page.next());
        });
    }

    private static void writeEnd(JsonWriter out, List<String> commonPrefixes, Optional<String> next)
            throws IOException {
        out.name("commonPrefixes").beginArray();
        for (String prefix : commonPrefixes) {
            out.value(prefix);
        }
        out.endArray().name("next").value(next.orElse(null)).endObject();
    }

    static Reply changes(ChangePage page) {
        return reply(HttpResponseStatus.OK, out -> {
            out.beginObject().name("changes").beginArray();
            for (Change change : page.changes()) {
                out.beginObject().name("key").value(change.key());
                out.name("version").value(change.version().toString());
                out.name("deleted").value(change.deleted());
                out.name("cursor").value(change.cursor()).endObject();
            }
            out.endArray().name("cursor").value(page.cursor());
            out.name("more").value(page.more()).endObject();
        });
    }

    Reply conflicts(ConflictPage page) {
        return reply(HttpResponseStatus.OK, out -> {
            out.beginObject().name("conflicts").beginArray();
            for (Conflict conflict : page.conflicts()) {
                write(out.beginObject().name("loser"), conflict.loser());
                out.name("winner")
                        .value(conflict.winner().orElse(VersionId.NONE).toString());
                out.name("detectedAt").value(Json.time(conflict.detectedAt())).endObject();
            }
            out.endArray().name("next").value(page.next().orElse(null)).endObject();
        });
    }

    private void write(JsonWriter out, FileVersion version) throws IOException {
        write(out.beginObject().name("file"), version.file());
        out.name("marker").value(version.marker());
        out.name("newest").value(version.newest()).endObject();
    }

    private void write(JsonWriter out, FileInfo file) throws IOException {
        out.beginObject();
        out.name("bucket").value(file.bucket());
        out.name("key").value(file.key());
        out.name("sizeBytes").value(file.sizeBytes());
        out.name("version").value(file.version().toString());
        out.name("contentType").value(file.contentType());
        out.name("metadata").beginObject();
        for (Map.Entry<String, String> pair : file.metadata().entrySet()) {
            out.name(pair.getKey()).value(pair.getValue());
        }
        out.endObject();
        out.name("modifiedAt").value(Json.time(file.modifiedAt()));
        Notes notes = new NoteRights(caller, file.bucket()).shown(file.notes());
        if (!notes.equals(Notes.NONE)) {
            out.name("notes").jsonValue(NotesJson.of(notes).toString());
        }
        if (file.versioned()) {
            out.name("versioned").value(true);
        }
        if (file.receipt().isPresent()) {
            out.name("receipt").jsonValue(Json.receipt(file.receipt().get()).toString());
        }
        out.endObject();
    }

    private interface Body {
        void writeTo(JsonWriter out) throws IOException;
    }

    private static Reply reply(HttpResponseStatus status, Body body) {
        StringBuilder text = new StringBuilder(512);
        JsonWriter out = new JsonWriter(CharStreams.asWriter(text));
        out.setSerializeNulls(false);
        try {
            body.writeTo(out);
        } catch (IOException impossible) {
            throw new UncheckedIOException("text in memory cannot fail to be written", impossible);
        }
        return Reply.text(status, "application/json", text.append('\n').toString());
    }
}
