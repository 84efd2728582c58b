package io.keplerfs.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.keplerfs.Credentials;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.values.Secrets;
import io.keplerfs.values.VersionId;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Tells whose key or link a request shows, and signs links. Secrets are compared in constant time. Thread-safe, never blocks. */
public final class Authenticator {
    private final KeyCache keys;
    private final InstantSource wallClock;
    private final Supplier<Optional<UUID>> clusterId;
    private final boolean open;

    /** What follows from each cluster secret, the primary first. */
    private volatile List<Derived> derived = List.of();

    private volatile Optional<Admin> admin = Optional.empty();

    private volatile Supplier<KnownBuckets> buckets = () -> new KnownBuckets() {};

    private record Derived(Credentials root, HashFunction linkKey, HashFunction handleKey) {}

    private interface Signing {
        String signature(HashFunction hmac, String secretOfMaker);
    }

    private record Admin(Credentials key, Path file) {}

    /** @param open whether anybody may use files and buckets */
    public Authenticator(KeyCache keys, InstantSource wallClock, Supplier<Optional<UUID>> clusterId, boolean open) {
        this.keys = keys;
        this.wallClock = wallClock;
        this.clusterId = clusterId;
        this.open = open;
    }

    /** Accepts the root keys and links of these cluster secrets from now on, and of no others. The first one signs. */
    public void useSecrets(List<String> secrets) {
        derived = secrets.stream()
                .map(secret -> new Derived(Credentials.root(secret), linkKey(secret), handleKey(secret)))
                .toList();
    }

    /** Accepts the key that a node without a cluster secret has written to this file. */
    public void useAdminKey(Credentials key, Path file) {
        admin = Optional.of(new Admin(key, file));
    }

    /** Looks up buckets here from now on. */
    public void useBuckets(Supplier<KnownBuckets> ofNode) {
        buckets = ofNode;
    }

    public KnownBuckets buckets() {
        return buckets.get();
    }

    /** Completes with what a link to this bucket has in place of its name. */
    public CompletableFuture<String> spaceOf(String bucket) {
        return buckets().spaceOf(bucket);
    }

    public Optional<Path> adminKeyFile() {
        return admin.map(Admin::file);
    }

    public boolean isOpen() {
        return open;
    }

    public KeyCache keys() {
        return keys;
    }

    /** The id of the user that a policy knows this caller as. Empty for a caller without a key. */
    public Optional<String> userOf(Caller caller) {
        if (!caller.hasKey()) {
            return Optional.empty();
        }
        return Optional.of(
                StoredKey.isId(caller.id())
                        ? keys.find(caller.id())
                                .map(stored -> stored.key().user().id())
                                .orElse(caller.id())
                        : Users.ROOT.id());
    }

    /** The caller of a request without a valid key. */
    public Caller withoutKey() {
        return open ? Caller.ANONYMOUS : Caller.STRANGER;
    }

    /** Returns the holder of a key. Empty if the key is unknown, wrong, expired or disabled. */
    public Optional<Caller> holder(String id, Credentials shown) {
        return matches(id, shown) ? caller(id) : Optional.empty();
    }

    /** Returns the stored key, valid or not, if its secret was shown. */
    public Optional<AccessKey> storedKey(String id, Credentials shown) {
        return keys.find(id).filter(stored -> matches(id, shown)).map(StoredKey::key);
    }

    private boolean matches(String id, Credentials shown) {
        return keysOf(id).anyMatch(key -> isEqual(shown.bearerToken(), key.bearerToken()));
    }

    private Stream<Credentials> keysOf(String id) {
        if (id.equals(Caller.ROOT.id())) {
            return derived.stream().map(Derived::root);
        } else if (id.equals(Caller.ADMIN.id())) {
            return admin.stream().map(Admin::key);
        }
        return keys.find(id).stream().map(stored -> Credentials.of(id, stored.secret()));
    }

    /**
     * Returns the valid keys with this id and their secrets, for a caller that signs its request instead of showing the key. The id
     * {@code root} has one for each cluster secret.
     */
    public List<StoredKey> validKeys(String id) {
        if (id.equals(Caller.ROOT.id()) || id.equals(Caller.ADMIN.id())) {
            AccessKey key =
                    new AccessKey(id, id, Caller.ROOT.rights(), Instant.EPOCH, Optional.empty(), false, Users.ROOT);
            int secretStart = Credentials.of(id, "").bearerToken().length();
            return keysOf(id)
                    .map(whole -> new StoredKey(key, whole.bearerToken().substring(secretStart)))
                    .toList();
        }
        return keys.find(id)
                .filter(stored -> stored.key().isValidAt(wallClock.instant()))
                .map(List::of)
                .orElse(List.of());
    }

    /** Returns the maker of a link with the rights that it has now. Empty if the link is forged or has ended. */
    public Optional<Caller> maker(SignedLink link, String signature) {
        return maker(link, link::signature, signature);
    }

    /** As {@link #maker(SignedLink, String)}. */
    public Optional<Caller> maker(UploadLink link, String signature) {
        return maker(link.file(), link::signature, signature);
    }

    private Optional<Caller> maker(SignedLink link, Signing signing, String signature) {
        boolean valid = wallClock.instant().getEpochSecond() < link.expires()
                && signatures(link.by(), signing).anyMatch(right -> isEqual(signature, right));
        return valid ? caller(link.by()) : Optional.empty();
    }

    /**
     * Returns path and query of a new link.
     *
     * @param bucket see {@link #spaceOf}
     */
    public String sign(Caller maker, String bucket, String key, Optional<VersionId> version, Duration lifetime)
            throws KeplerException {
        SignedLink link = new SignedLink(maker.id(), bucket, key, version, endAfter(lifetime));
        return link.path(signature(maker, link::signature));
    }

    /** As {@link #sign}, for uploads. */
    public String signUpload(Caller maker, String bucket, String key, long maxBytes, Duration lifetime)
            throws KeplerException {
        if (maxBytes < 0) {
            throw new InvalidRequestException(
                    "the largest size of the upload is " + maxBytes + " bytes. It must be 0 or above");
        }
        UploadLink link = new UploadLink(maker.id(), bucket, key, endAfter(lifetime), maxBytes);
        return link.path(signature(maker, link::signature));
    }

    /** In seconds since 1970, rounded up. */
    private long endAfter(Duration lifetime) throws InvalidRequestException {
        if (lifetime.toSeconds() < 1 || lifetime.compareTo(SignedLink.MAX_LIFETIME) > 0) {
            throw new InvalidRequestException("the link would last " + lifetime.toSeconds() + " s. Allowed are 1 to "
                    + SignedLink.MAX_LIFETIME.toSeconds() + " s (7 days)");
        }
        return wallClock.instant().plus(lifetime).getEpochSecond() + 1;
    }

    private String signature(Caller maker, Signing signing) throws UnavailableException {
        return signatures(maker.id(), signing)
                .findFirst()
                .orElseThrow(
                        () -> new UnavailableException("this node has not joined a cluster yet. Its health tells why"));
    }

    /** Without a secret, all files are open. A link then only has to keep out web pages, which do not know the cluster id. */
    private Stream<String> signatures(String by, Signing signing) {
        List<Derived> now = derived;
        Stream<HashFunction> linkKeys = now.isEmpty()
                ? clusterId.get().stream().map(id -> linkKey(id.toString()))
                : now.stream().map(Derived::linkKey);
        String secretOfMaker = keys.find(by).map(StoredKey::secret).orElse("");
        return linkKeys.map(linkKey -> signing.signature(linkKey, secretOfMaker));
    }

    /**
     * The passes that prove to any node that a member has served the web console from this origin. The first one is handed out.
     * There is none before the node has joined a cluster without a secret.
     */
    public Stream<String> pagePasses(String origin) {
        return signatures(
                "",
                (hmac, noMaker) ->
                        hmac.hashString("web console of " + origin, UTF_8).toString());
    }

    /** Lets the web console tell clusters apart. It hides their ids, which sign links. Blank before the node has joined a cluster. */
    public String clusterMark() {
        return clusterId
                .get()
                .map(id -> linkKey(id.toString()).hashString("cluster", UTF_8).toString())
                .orElse("");
    }

    public boolean isPagePass(String shown, String origin) {
        return pagePasses(origin).anyMatch(right -> isEqual(shown, right));
    }

    /** Seals the snapshots of one file for one caller. On an open gateway, all callers may read the same. */
    public SnapshotSeal sealOf(Caller reader, String bucket, String key) {
        List<Derived> now = derived;
        Stream<HashFunction> handleKeys = now.isEmpty()
                ? clusterId.get().stream().map(id -> handleKey(id.toString()))
                : now.stream().map(Derived::handleKey);
        return new SnapshotSeal(handleKeys.toList(), open ? "" : reader.id(), bucket, key);
    }

    private Optional<Caller> caller(String id) {
        if (!StoredKey.isId(id)) {
            return Stream.of(Caller.ROOT, Caller.ADMIN, withoutKey())
                    .filter(caller -> caller.id().equals(id))
                    .findFirst();
        }
        return keys.find(id)
                .map(StoredKey::key)
                .filter(key -> key.isValidAt(wallClock.instant()))
                .map(key -> new Caller(id, rightsOf(key)));
    }

    /** On an open gateway, a key never allows less than no key. */
    private Rights rightsOf(AccessKey key) {
        if (!open) {
            return key.rights();
        }
        return (key.rights().allows(Right.OPERATE, Rights.EVERY_BUCKET) ? Caller.ROOT : Caller.ANONYMOUS).rights();
    }

    private static HashFunction linkKey(String secret) {
        return Hashing.hmacSha256(Secrets.derive(secret, "keplerfs link key 1").getBytes(UTF_8));
    }

    private static HashFunction handleKey(String secret) {
        return Hashing.hmacSha256(
                Secrets.derive(secret, "keplerfs handle key 1").getBytes(UTF_8));
    }

    private static boolean isEqual(String shown, String right) {
        return MessageDigest.isEqual(shown.getBytes(UTF_8), right.getBytes(UTF_8));
    }
}
