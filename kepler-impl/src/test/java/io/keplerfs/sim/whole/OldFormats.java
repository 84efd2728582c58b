package io.keplerfs.sim.whole;

import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.util.function.UnaryOperator;

/** Rewrites a store as an older release would have left it. This release reads these forms, and writes none of them. */
public final class OldFormats {
    public static final Release LAST_RELEASE = new Release("0.1.0-M8", 1, 6);

    /** The level of a view follows the id of its cluster and a zero. */
    private static final int LEVEL_AT = 17;

    private OldFormats() {}

    /** Gives an empty bucket the 16 shards that it had below level 3. The node must restart afterwards. */
    public static boolean withFewShards(Store.Transaction tables, String bucket) {
        UnaryOperator<byte[]> few = record -> BucketRecord.fromBytes(record)
                .withShards(BucketRecord.DEFAULT_SHARDS)
                .toBytes();
        String cached = "bucket/" + bucket;
        tables.setting(cached).ifPresent(record -> tables.putSetting(cached, few.apply(record)));
        return rewrite(tables, BucketRecord.registerOf(bucket), few);
    }

    /** Replaces the payload of a register, and keeps its ballots. */
    public static boolean rewrite(Store.Transaction tables, RegisterKey key, UnaryOperator<byte[]> payload) {
        RegisterRow row = tables.register(key);
        RegisterValue value = RegisterValue.decode(row.value());
        byte[] changed = value.withPayload(payload.apply(value.payload())).encode();
        tables.putRegister(new RegisterRow(
                key, row.promised(), row.accepted(), changed, row.memory(), RegisterValue.listedBytes(changed)));
        return true;
    }

    /** Lowers the level of the stored view, which must be settled. */
    public static boolean withLevel(Store.Transaction tables, int level) {
        byte[] ownership = tables.setting("ownership").orElseThrow().clone();
        ownership[LEVEL_AT] = new WireWriter().uint(level).toBytes()[0];
        tables.putSetting("ownership", ownership);
        return true;
    }

    public static int level(Store.Snapshot tables) {
        return tables.setting("ownership").orElseThrow()[LEVEL_AT];
    }
}
