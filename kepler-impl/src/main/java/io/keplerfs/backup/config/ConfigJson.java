package io.keplerfs.backup.config;

import static io.keplerfs.base.wire.Codec.TEXT;
import static io.keplerfs.base.wire.Codec.TIME;
import static io.keplerfs.base.wire.Codec.object;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.access.AccessJson;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.backup.config.ClusterConfig.BucketConfig;
import io.keplerfs.backup.config.ClusterConfig.Follower;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.json.MirrorJson;
import io.keplerfs.json.NotesJson;
import io.keplerfs.json.UsageJson;
import java.util.UUID;

/**
 * The JSON inside a {@link ConfigEnvelope}. It is a stored format.
 *
 * <pre>
 * {"cluster":UUID,"createdAt":TIME,
 *  "buckets":[{"name","createdAt","settings":{"versioning","holds","notes"},"quota":{"bytes","files"},
 *              "followers":[{"target","rule":{"kind","paused","options"}}]}],
 *  "accessKeys":[{"key":{"id","name","rights","createdAt","expiresAt","disabled","user"},"secret"}]}
 * </pre>
 *
 * <p>The values are those of the HTTP API. A reader ignores unknown fields, so a field that restricts anything needs a
 * new format. The fixture is {@code config/format-1.config}.
 */
public final class ConfigJson {
    private static final Codec<Follower> FOLLOWER = object(json -> new Follower(
            json.field("target", Follower::target, TEXT), json.field("rule", Follower::rule, MirrorJson.RULE)));

    public static final Codec<BucketConfig> BUCKET = object(json -> new BucketConfig(
            new BucketInfo(
                    json.field("name", BucketConfig::name, TEXT),
                    json.field("createdAt", bucket -> bucket.info().createdAt(), TIME),
                    json.field(
                            "settings",
                            bucket -> bucket.info().settings(),
                            Codec.<BucketSettings>ofTree(NotesJson::of, NotesJson::settings))),
            json.field("quota", BucketConfig::quota, UsageJson.QUOTA),
            json.field("followers", BucketConfig::followers, FOLLOWER.list())));

    static final Codec<AccessKeys.Created> KEY = object(json -> new AccessKeys.Created(
            json.field("key", AccessKeys.Created::key, AccessJson.KEY),
            json.field("secret", AccessKeys.Created::secret, TEXT)));

    static final Codec<ClusterConfig> CONFIG = object(json -> new ClusterConfig(
            json.field("cluster", ClusterConfig::clusterId, TEXT.map(UUID::toString, UUID::fromString)),
            json.field("createdAt", ClusterConfig::createdAt, TIME),
            json.field("buckets", ClusterConfig::buckets, BUCKET.list()),
            json.field("accessKeys", ClusterConfig::keys, KEY.list())));

    private ConfigJson() {}
}
