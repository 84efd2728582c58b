package io.keplerfs.backup.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Strings;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.base.rules.MirrorBookkeeping;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.base.wire.StrictJson;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.util.List;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Names and encodes the objects of an index. Each is text in gzip: one line of JSON, and then {@link IndexLine}s. A part has
 * {@code {"format":1}} in its first line, and a head has:
 *
 * <pre>
 * {"format":1,"id":"00c0ffee00c0ffee","serial":9,"whole":true,"completeAt":1767225660000,"step":12,"keepsDeleted":false,
 *  "runs":[{"name":"7-0","parts":1,"lines":230}]}
 * </pre>
 *
 * <p>The index lies below {@code .kepler/index/}. As in an LSM tree, it consists of a head
 * and of runs, whose lines are in the byte order of the keys. {@code src/test/resources/follow/backup-level-3.tsv} is a
 * sample.
 *
 * <ul>
 *   <li>A head is named {@code head-<18 digits>}, and the highest one that is {@code whole} counts. It has all changes
 *       before {@code completeAt}, and knows all copies up to {@code step}.
 *   <li>A part is named {@code part-<name of the run>-<number>}. It has up to 2,000 lines, and never changes.
 * </ul>
 */
public final class IndexFormat {
    /** Of the keys at the target. */
    public static final String PREFIX = MirrorBookkeeping.INDEX;

    /** Of an object, also without compression. A full part with the longest keys, all of them escaped, stays below it. */
    public static final int MAX_BYTES = 16 << 20;

    static final int PART_LINES = 2000;

    private static final int FORMAT = 1;
    private static final Pattern HEAD = Pattern.compile("head-([0-9]{18})");

    private IndexFormat() {}

    /** The head with the highest number counts. */
    static String headName(long number) {
        return "head-" + Strings.padStart(Long.toString(number), 18, '0');
    }

    /** 0 if the name is not that of a head. */
    static long headNumber(String name) {
        Matcher head = HEAD.matcher(name);
        return head.matches() ? Long.parseLong(head.group(1)) : 0;
    }

    static byte[] encode(IndexHead head) throws IOException {
        JsonArray runs = new JsonArray();
        for (IndexHead.Run run : head.runs()) {
            JsonObject json = new JsonObject();
            json.addProperty("name", run.name());
            json.addProperty("parts", run.parts());
            json.addProperty("lines", run.lines());
            runs.add(json);
        }
        JsonObject json = header();
        json.addProperty("id", head.id());
        json.addProperty("serial", head.serial());
        json.addProperty("whole", head.coverage().isWhole());
        json.addProperty("completeAt", head.coverage().completeMillis());
        json.addProperty("step", head.coverage().step());
        json.addProperty("keepsDeleted", head.coverage().keepsDeleted());
        json.add("runs", runs);
        return encode(json, head.lines());
    }

    static byte[] encodePart(List<IndexLine> lines) throws IOException {
        return encode(header(), lines);
    }

    static IndexHead decodeHead(String name, byte[] content) throws IndexException {
        return decode(
                name,
                content,
                (json, lines) -> new IndexHead(
                        json.get("id").getAsString(),
                        json.get("serial").getAsLong(),
                        new Coverage(
                                json.get("whole").getAsBoolean(),
                                json.get("completeAt").getAsLong(),
                                json.get("step").getAsLong(),
                                json.get("keepsDeleted").getAsBoolean()),
                        JsonTrees.elements(json.getAsJsonArray("runs")).stream()
                                .map(JsonElement::getAsJsonObject)
                                .map(run -> new IndexHead.Run(
                                        run.get("name").getAsString(),
                                        run.get("parts").getAsInt(),
                                        run.get("lines").getAsLong()))
                                .toList(),
                        lines));
    }

    static List<IndexLine> decodePart(String name, byte[] content) throws IndexException {
        return decode(name, content, (json, lines) -> lines);
    }

    private static JsonObject header() {
        JsonObject json = new JsonObject();
        json.addProperty("format", FORMAT);
        return json;
    }

    private static byte[] encode(JsonObject header, List<IndexLine> lines) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Writer text = new OutputStreamWriter(new GZIPOutputStream(bytes), UTF_8)) {
            text.append(header.toString()).append('\n');
            for (IndexLine line : lines) {
                text.append(line.toText()).append('\n');
            }
        }
        return bytes.toByteArray();
    }

    private static <T> T decode(String name, byte[] content, BiFunction<JsonObject, List<IndexLine>, T> reader)
            throws IndexException {
        try (InputStream bytes = new GZIPInputStream(new ByteArrayInputStream(content))) {
            List<String> texts =
                    new String(bytes.readNBytes(MAX_BYTES), UTF_8).lines().toList();
            JsonObject header = StrictJson.parseAnswer(texts.get(0)).getAsJsonObject();
            if (header.get("format").getAsInt() == FORMAT && bytes.read() < 0) {
                return reader.apply(
                        header, texts.stream().skip(1).map(IndexLine::parse).toList());
            }
        } catch (IOException | RuntimeException malformed) {
            throw IndexException.lost(name, "is damaged");
        }
        throw IndexException.lost(name, "is in a format that this release cannot read");
    }
}
