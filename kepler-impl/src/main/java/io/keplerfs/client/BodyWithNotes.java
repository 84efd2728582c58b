package io.keplerfs.client;

import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Lazy;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.json.NotesJson;
import java.io.IOException;
import java.util.function.Supplier;
import okio.Buffer;
import okio.BufferedSink;
import okio.ForwardingSink;
import okio.Okio;

/** Sends the content of a put in pieces, and then its notes, as {@code NotesAfterContent} describes for {@code ?notes=after-content}. */
final class BodyWithNotes extends UploadBody {
    private final UploadBody content;
    private final Supplier<Notes> notes;

    BodyWithNotes(UploadBody content, PutOptions options) {
        this.content = content;
        // The application is asked once, even if the body is sent again.
        this.notes = Lazy.of(() -> notesOf(options));
    }

    static boolean isNeeded(PutOptions options) {
        return options.notesAtEnd().isPresent() || !options.notes().equals(Notes.NONE);
    }

    static Notes notesOf(PutOptions options) {
        return options.notesAtEnd().map(Supplier::get).orElse(options.notes());
    }

    @Override
    public void writeTo(BufferedSink sink) throws IOException {
        BufferedSink pieces = Okio.buffer(new ForwardingSink(sink) {
            @Override
            public void write(Buffer piece, long length) throws IOException {
                if (length > 0) {
                    sink.writeInt(Math.toIntExact(length)).write(piece, length);
                }
            }
        });
        content.writeTo(pieces);
        pieces.emit();
        String json = NotesJson.of(notes.get()).toString();
        byte[] utf8 = RequestFactory.checked("send the notes", unused -> PercentEncoding.utf8(json));
        sink.writeInt(0).write(utf8);
    }

    @Override
    public boolean isOneShot() {
        return content.isOneShot();
    }

    @Override
    UploadBody content() {
        return content;
    }
}
