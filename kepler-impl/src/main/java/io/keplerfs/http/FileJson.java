package io.keplerfs.http;

import com.google.common.io.CharStreams;
import com.google.gson.stream.JsonWriter;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.FileInfo;
import io.keplerfs.ListPage;
import io.keplerfs.values.VersionId;
import io.keplerfs.web.Reply;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;

/** Writes files and their listings as the JSON of docs/http.md. It builds no tree, because a page has a thousand files. */
final class FileJson {
    private FileJson() {}

    static Reply file(HttpResponseStatus status, FileInfo file) {
        return reply(status, out -> write(out, file));
    }

    static Reply page(ListPage page) {
        return reply(HttpResponseStatus.OK, out -> {
            out.beginObject().name("files").beginArray();
            for (FileInfo file : page.files()) {
                write(out, file);
            }
            out.endArray().name("commonPrefixes").beginArray();
            for (String prefix : page.commonPrefixes()) {
                out.value(prefix);
            }
            out.endArray().name("next").value(page.next().orElse(null)).endObject();
        });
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

    static Reply conflicts(ConflictPage page) {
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

    private static void write(JsonWriter out, FileInfo file) throws IOException {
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
