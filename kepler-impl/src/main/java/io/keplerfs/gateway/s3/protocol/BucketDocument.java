package io.keplerfs.gateway.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.cache.CacheBuilder;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.base.expiry.LifecycleXml;
import io.keplerfs.base.rules.DefaultRetention;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.base.rules.PublicAccessBlock;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.S3Notes;
import io.keplerfs.text.Xml;
import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;

/** The settings of a bucket that clients put, get and delete as documents. Each is one note of its {@link BucketSettings}. */
public enum BucketDocument {
    POLICY(S3Notes.POLICY, "", S3Error.NO_SUCH_BUCKET_POLICY),
    PUBLIC_ACCESS_BLOCK(S3Notes.BLOCK, PublicAccessBlock.ROOT, S3Error.NO_SUCH_PUBLIC_ACCESS_BLOCK_CONFIGURATION),
    OWNERSHIP(S3Notes.OWNERSHIP, ObjectOwnership.ROOT, S3Error.OWNERSHIP_CONTROLS_NOT_FOUND),
    CORS("s3.cors", "CORSConfiguration", S3Error.NO_SUCH_CORS_CONFIGURATION),
    WEBSITE("s3.website", "WebsiteConfiguration", S3Error.NO_SUCH_WEBSITE_CONFIGURATION),
    TAGGING("s3.tagging", "Tagging", S3Error.NO_SUCH_TAG_SET),
    LIFECYCLE(S3Notes.LIFECYCLE, LifecycleXml.ROOT, S3Error.NO_SUCH_LIFECYCLE_CONFIGURATION),
    OBJECT_LOCK(S3Notes.LOCK, DefaultRetention.ROOT, S3Error.OBJECT_LOCK_CONFIGURATION_NOT_FOUND),
    ENCRYPTION(
            S3Notes.ENCRYPTION,
            "ServerSideEncryptionConfiguration",
            S3Error.SERVER_SIDE_ENCRYPTION_CONFIGURATION_NOT_FOUND);

    public final String note;

    /** Empty for the policy, which is JSON. */
    public final String root;

    private final S3Error missing;

    BucketDocument(String note, String root, S3Error missing) {
        this.note = note;
        this.root = root;
        this.missing = missing;
    }

    public Optional<String> text(BucketSettings settings) {
        return Optional.ofNullable(settings.notes().get(note));
    }

    public Optional<Xml> xml(BucketSettings settings) {
        return text(settings).map(text -> Xml.parse(text.getBytes(UTF_8), root));
    }

    public BucketSettings set(BucketSettings settings, String text) {
        return settings.withNote(note, text);
    }

    public BucketSettings remove(BucketSettings settings) {
        return settings.withoutNote(note);
    }

    /** Returns a reader that parses the document once for each record of a bucket, and not for each request. Thread-safe. */
    public <T> Function<BucketInfo, Optional<T>> reader(Function<Xml, T> parser) {
        ConcurrentMap<BucketSettings, Optional<T>> parsed = CacheBuilder.newBuilder()
                .weakKeys()
                .softValues()
                .<BucketSettings, Optional<T>>build()
                .asMap();
        return bucket -> bucket.settings().notes().containsKey(note)
                ? parsed.computeIfAbsent(
                        bucket.settings(), settings -> xml(settings).map(parser))
                : Optional.empty();
    }

    public Reply reply(BucketSettings settings) {
        String text = text(settings)
                .orElseThrow(() -> missing.because("the bucket has no " + (root.isEmpty() ? "policy" : root)));
        if (root.isEmpty()) {
            Reply reply = Replies.ok().withBody(text.getBytes(UTF_8));
            reply.headers().set("Content-Type", "application/json");
            return reply;
        }
        return Replies.xml(xml(settings).orElseThrow());
    }
}
