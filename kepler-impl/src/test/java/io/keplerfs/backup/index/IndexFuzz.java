package io.keplerfs.backup.index;

import static io.keplerfs.fuzz.Parsers.require;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** Takes the input for an object of the index of a backup, with and without its compression. */
public final class IndexFuzz {
    private IndexFuzz() {}

    public static void check(byte[] input) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(input);
        }
        for (byte[] object : List.of(input, packed.toByteArray())) {
            List<IndexLine> lines;
            IndexHead head;
            try {
                lines = IndexFormat.decodePart("part", object);
                head = IndexFormat.decodeHead("head", object);
            } catch (IndexException refused) {
                require(refused.isLoss(), "nobody asks for a damaged object again");
                continue;
            }
            require(head.lines().equals(lines), "a head has its lines as a part does");
            require(IndexFormat.decodeHead("head", IndexFormat.encode(head)).equals(head), "a head reads back");
        }
    }

    public static List<byte[]> seeds() throws IOException {
        byte[] head = IndexFormat.encode(new IndexHead(
                "c".repeat(16),
                9,
                new Coverage(true, 1000, 12, false),
                List.of(new IndexHead.Run("7-0", 1, 230)),
                List.of(
                        new IndexLine("a\n\"é", "d".repeat(32), 3),
                        IndexLine.deleted("b"),
                        IndexLine.refused("c", 4))));
        try (InputStream text = new GZIPInputStream(new ByteArrayInputStream(head))) {
            return List.of(head, text.readAllBytes());
        }
    }
}
