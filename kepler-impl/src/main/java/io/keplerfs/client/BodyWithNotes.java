package io.keplerfs.client;

import com.google.common.math.LongMath;
import com.google.common.primitives.Ints;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Lazy;
import io.keplerfs.base.wire.CrcTrailer;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.json.NotesJson;
import java.io.IOException;
import java.io.OutputStream;
import java.math.RoundingMode;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import okio.Buffer;
import okio.BufferedSink;
import okio.ForwardingSink;
import okio.Okio;

/** Sends the content of a put in pieces, and then its notes and its CRC, as {@code NotesAfterContent} describes for {@code ?notes=after-content}. */
final class BodyWithNotes extends UploadBody {
    /** The length of a piece has 32 bits. */
    private static final long MOST_PIECE_BYTES = 1 << 30;

    private static final int NO_NOTES_BYTES =
            NotesJson.of(Notes.NONE).toString().length();

    private final UploadBody content;
    private final boolean hasNotes;
    private final Supplier<Notes> notes;

    BodyWithNotes(UploadBody content, PutOptions options) {
        this.content = content;
        this.hasNotes = isNeeded(options);
        // The application is asked once, even if the body is sent again.
        this.notes = Lazy.of(() -> notesOf(options));
    }

    static boolean isNeeded(PutOptions options) {
        return options.notesAtEnd().isPresent() || !options.notes().equals(Notes.NONE);
    }

    static Notes notesOf(PutOptions options) {
        return options.notesAtEnd().map(Supplier::get).orElse(options.notes());
    }

    /** The value of {@link CrcTrailer#HEADER}. */
    String trailerHeader() {
        return hasNotes ? CrcTrailer.AFTER_NOTES : CrcTrailer.WITHOUT_NOTES;
    }

    /** Some proxies refuse a body of unknown length, so a plain local file keeps a known one. */
    @Override
    public long contentLength() {
        long length = content.contentLength();
        return hasNotes || length < 0
                ? -1
                : length
                        + Integer.BYTES * (LongMath.divide(length, MOST_PIECE_BYTES, RoundingMode.UP) + 1)
                        + NO_NOTES_BYTES
                        + CrcTrailer.BYTES;
    }

    @Override
    public void writeTo(BufferedSink sink) throws IOException {
        Pieces pieces = new Pieces(sink, content.contentLength());
        BufferedSink buffered = Okio.buffer(pieces);
        content.writeTo(buffered);
        buffered.emit();

        String json = NotesJson.of(notes.get()).toString();
        pieces.end(RequestFactory.checked("send the notes", unused -> PercentEncoding.utf8(json)));
    }

    /** Passes the content on without a copy. Its pieces are as long as is known. */
    private static final class Pieces extends ForwardingSink {
        private final BufferedSink sink;
        private final CheckedOutputStream crc = new CheckedOutputStream(OutputStream.nullOutputStream(), new CRC32C());

        /** Negative if the length of the content is unknown. */
        private long leftOfContent;

        private long leftOfPiece;

        Pieces(BufferedSink sink, long contentLength) {
            super(sink);
            this.sink = sink;
            this.leftOfContent = contentLength;
        }

        @Override
        public void write(Buffer bytes, long length) throws IOException {
            for (long left = length; left > 0; ) {
                if (leftOfPiece == 0) {
                    leftOfPiece = Math.min(Math.max(left, leftOfContent), MOST_PIECE_BYTES);
                    send(Ints.toByteArray((int) leftOfPiece));
                }
                long count = Math.min(left, leftOfPiece);
                bytes.copyTo(crc, 0, count);
                sink.write(bytes, count);
                left -= count;
                leftOfPiece -= count;
                leftOfContent -= count;
            }
        }

        void end(byte[] notes) throws IOException {
            send(Ints.toByteArray(0));
            send(notes);
            sink.write(CrcTrailer.of(crc.getChecksum().getValue()));
        }

        private void send(byte[] bytes) throws IOException {
            crc.write(bytes);
            sink.write(bytes);
        }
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
