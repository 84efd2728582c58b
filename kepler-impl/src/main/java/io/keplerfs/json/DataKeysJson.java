package io.keplerfs.json;

import static io.keplerfs.base.wire.Codec.BOOLEAN;
import static io.keplerfs.base.wire.Codec.INT;
import static io.keplerfs.base.wire.Codec.LONG;
import static io.keplerfs.base.wire.Codec.TEXT;
import static io.keplerfs.base.wire.Codec.object;

import io.keplerfs.admin.DataKeys;
import io.keplerfs.admin.DataKeys.Counts;
import io.keplerfs.base.wire.Codec;
import java.util.List;

/** The JSON of a step that wraps data keys anew. */
public final class DataKeysJson {
    private static final Codec<Counts> COUNTS = object(json -> new Counts(
            json.field("current", Counts::current, LONG),
            json.field("rewrapped", Counts::rewrapped, LONG),
            json.field("left", Counts::left, LONG),
            json.field("unreadable", Counts::unreadable, LONG),
            json.field("examples", Counts::examples, TEXT.list())));

    private static final Codec<DataKeys.Key> KEY = object(json -> new DataKeys.Key(
            json.field("name", DataKeys.Key::name, TEXT),
            json.field("fingerprint", DataKeys.Key::fingerprint, TEXT),
            json.field("position", DataKeys.Key::position, INT),
            json.field("wraps", DataKeys.Key::wraps, BOOLEAN),
            json.field("dataKeys", DataKeys.Key::dataKeys, LONG)));

    public static final Codec<DataKeys.Step> STEP = object(json -> new DataKeys.Step(
            json.field("counts", DataKeys.Step::counts, COUNTS),
            json.optional("next", DataKeys.Step::next, TEXT),
            json.fieldUnless(List.of(), "keys", DataKeys.Step::keys, KEY.list())));

    private DataKeysJson() {}
}
