package io.keplerfs.json;

import static io.keplerfs.base.wire.Codec.LONG;
import static io.keplerfs.base.wire.Codec.TEXT;
import static io.keplerfs.base.wire.Codec.TIME;
import static io.keplerfs.base.wire.Codec.object;

import io.keplerfs.admin.BucketUsage;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.UsagePage;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.Fields;
import java.util.OptionalLong;
import java.util.function.Function;

/** The JSON of the usage and the quotas of buckets. */
public final class UsageJson {
    public static final Codec<Quota> QUOTA =
            object(json -> new Quota(limit(json, "bytes", Quota::bytes), limit(json, "files", Quota::files)));

    private static final Codec<BucketUsage.Count> COUNT = object(json -> new BucketUsage.Count(
            json.field("bytes", BucketUsage.Count::bytes, LONG),
            json.field("files", BucketUsage.Count::files, LONG),
            json.field("olderBytes", BucketUsage.Count::olderBytes, LONG),
            json.field("olderVersions", BucketUsage.Count::olderVersions, LONG),
            json.field("partBytes", BucketUsage.Count::partBytes, LONG),
            json.field("countedAt", BucketUsage.Count::countedAt, TIME)));

    public static final Codec<BucketUsage> USAGE = object(json -> new BucketUsage(
            json.field("bucket", BucketUsage::bucket, TEXT),
            json.fieldUnless(Quota.NONE, "quota", BucketUsage::quota, QUOTA),
            json.optional("count", BucketUsage::count, COUNT)));

    public static final Codec<UsagePage> PAGE = object(json -> new UsagePage(
            json.field("buckets", UsagePage::buckets, USAGE.list()), json.optional("next", UsagePage::next, TEXT)));

    private UsageJson() {}

    private static OptionalLong limit(Fields<Quota> json, String name, Function<Quota, OptionalLong> getter) {
        return json.fieldUnless(
                OptionalLong.empty(), name, getter, LONG.map(OptionalLong::getAsLong, OptionalLong::of));
    }
}
