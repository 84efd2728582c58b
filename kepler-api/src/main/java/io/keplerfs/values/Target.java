package io.keplerfs.values;

import io.keplerfs.text.Excerpt;
import io.keplerfs.text.PathText;
import io.keplerfs.text.Placeholders;
import io.keplerfs.text.Words;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A place outside the cluster to which mirrors or webhooks send. Only the operator names targets, in the options of each node. Buckets
 * refer to them by name, so the cluster stores no address and no secret of theirs. Immutable.
 *
 * <p>Each method that makes a target throws an IllegalArgumentException that names the target and the field, and repeats no secret.
 */
public final class Target {
    private static final String KIND = "kind";
    private static final String URL = "url";
    private static final String BUCKET = "bucket";
    private static final String PREFIX = "prefix";
    private static final String HISTORY = "history";
    private static final String PROVIDER = "credentials";
    private static final String KEY_ID = "accessKeyId";
    private static final String KEY_SECRET = "secretAccessKey";
    private static final String REGION = "region";
    private static final String SECRET = "secret";
    private static final String BANDWIDTH = "bandwidth";
    private static final String CA_FILE = "caFile";
    private static final String BUCKETS = "buckets";
    private static final String SESSION_TOKEN = "sessionToken";
    private static final String AUTHORIZATION = "authorization";
    private static final String STORAGE_CLASS = "storageClass";
    private static final String ENCRYPTION = "encryption";
    private static final String KMS_KEY_ID = "kmsKeyId";
    private static final String PROXY = "proxy";

    private static final List<String> CREDENTIALS = List.of(KEY_ID, KEY_SECRET, SECRET, SESSION_TOKEN, AUTHORIZATION);

    /** Without these no file goes to another place or with less protection, so an empty one counts as absent. */
    private static final List<String> MAY_BE_EMPTY = List.of(KEY_ID, KEY_SECRET, REGION, BANDWIDTH, CA_FILE);

    /** What answers at the address. */
    public enum Kind {
        /** Any server with the API of S3. It takes mirrors. */
        S3(
                List.of(URL, KEY_ID, KEY_SECRET),
                List.of(
                        BUCKET,
                        PREFIX,
                        HISTORY,
                        REGION,
                        SESSION_TOKEN,
                        PROVIDER,
                        STORAGE_CLASS,
                        ENCRYPTION,
                        KMS_KEY_ID)),

        /** The HTTP gateways of another KeplerFS cluster. It takes mirrors. */
        KEPLER(List.of(URL), List.of(BUCKET, PREFIX, HISTORY, KEY_ID, KEY_SECRET)),

        /** A receiver of events. */
        WEBHOOK(List.of(URL, SECRET), List.of(AUTHORIZATION));

        @SuppressWarnings("ImmutableEnumChecker") // the lists cannot be changed
        private final List<String> needed;

        @SuppressWarnings("ImmutableEnumChecker")
        private final List<String> allowed;

        Kind(List<String> needed, List<String> optional) {
            this.needed = needed;
            this.allowed = Stream.of(List.of(KIND), needed, optional, List.of(BANDWIDTH, CA_FILE, BUCKETS, PROXY))
                    .flatMap(List::stream)
                    .toList();
        }

        /** The name in the file of targets. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final String name;
    private final Kind kind;
    private final Map<String, String> fields;
    private final List<URI> urls;
    private final Optional<String> bucket;
    private final String prefix;
    private final boolean keepsHistory;
    private final boolean usesAwsCredentials;
    private final Optional<Long> bytesPerSecond;
    private final Optional<Path> caFile;
    private final List<String> buckets;
    private final Optional<URI> proxy;
    private final Optional<String> storageClass;
    private final Optional<String> encryption;
    private final TargetCredentials ownCredentials;
    private final Optional<Supplier<TargetCredentials>> supplier;

    private Target(String name, Map<String, String> given, Optional<Supplier<TargetCredentials>> supplier) {
        this.supplier = supplier;
        this.name = checkName(name);
        this.kind = kindIn(given);
        this.fields = knownFields(given);
        this.urls = read(URL, kind == Kind.KEPLER ? TargetText::gateways : TargetText::address)
                .orElseThrow();
        this.bucket = read(BUCKET, kind == Kind.S3 ? TargetText::s3BucketName : TargetText::bucketName);
        this.prefix = read(PREFIX, TargetText::prefix).orElse("");
        this.keepsHistory = read(HISTORY, TargetText::truth).orElse(true);
        this.usesAwsCredentials =
                read(PROVIDER, TargetText::credentialsProvider).isPresent();
        this.bytesPerSecond = read(BANDWIDTH, TargetText::bandwidth);
        this.caFile = read(CA_FILE, PathText::setting);
        this.buckets = read(BUCKETS, TargetText::patterns).orElse(List.of("*"));
        this.proxy = read(PROXY, TargetText::proxy);
        this.storageClass = read(STORAGE_CLASS, TargetText::storageClass);
        this.encryption =
                read(ENCRYPTION, TargetText::encryption).or(() -> kmsKeyId().map(key -> TargetText.KMS));
        this.ownCredentials = credentialsInFields();
        for (String field : List.of(REGION, KMS_KEY_ID)) {
            if (!fields.getOrDefault(field, "").matches("[!-~]*")) {
                throw refusal("field '" + field + "' may have only printable ASCII characters, and no spaces");
            }
        }
        if (usesAwsCredentials && (supplier.isPresent() || CREDENTIALS.stream().anyMatch(fields::containsKey))) {
            throw refusal("field '" + PROVIDER + "' takes the place of the access key, so give only one of them");
        } else if (fields.containsKey(KEY_ID) != fields.containsKey(KEY_SECRET)) {
            throw refusal("the fields '" + KEY_ID + "' and '" + KEY_SECRET + "' work only together");
        } else if (kind == Kind.S3 && url().getRawQuery() != null) {
            throw refusal("field 'url' takes no query");
        } else if (kmsKeyId().isPresent() && !encryption.orElseThrow().startsWith(TargetText.KMS)) {
            throw refusal("field 'kmsKeyId' works only with the encryption aws:kms");
        }
    }

    private TargetCredentials credentialsInFields() {
        List<String> values = Stream.of(
                        KEY_ID, kind == Kind.WEBHOOK ? SECRET : KEY_SECRET, SESSION_TOKEN, AUTHORIZATION)
                .map(field -> read(field, Placeholders::secret).orElse(""))
                .toList();
        try {
            return new TargetCredentials(values.get(0), values.get(1), values.get(2), values.get(3));
        } catch (IllegalArgumentException refused) {
            throw refusal(String.valueOf(refused.getMessage()));
        }
    }

    /** A server with the API of S3, such as {@code https://s3.eu-central-1.amazonaws.com}. */
    public static Target s3(String name, String url, String accessKeyId, String secretAccessKey) {
        return of(name, Map.of(KIND, "s3", URL, url, KEY_ID, accessKeyId, KEY_SECRET, secretAccessKey));
    }

    /** A server with the API of S3, with credentials that change. See {@link #withCredentials}. */
    public static Target s3(String name, String url, Supplier<TargetCredentials> credentials) {
        return new Target(name, Map.of(KIND, "s3", URL, url), Optional.of(credentials));
    }

    /** A server with the API of S3, with the credentials that the AWS SDK finds. See {@link #usesAwsCredentials()}. */
    public static Target s3WithAwsCredentials(String name, String url) {
        return of(name, Map.of(KIND, "s3", URL, url, PROVIDER, "aws"));
    }

    /**
     * Another KeplerFS cluster. It needs OkHttp 5.1 or later, as does {@code KeplerCluster.connect}.
     *
     * @param urls one or more of its gateways, separated by commas
     * @param accessKeyId empty, as the secret is, if the gateways are open
     */
    public static Target kepler(String name, String urls, String accessKeyId, String secretAccessKey) {
        return of(name, Map.of(KIND, "kepler", URL, urls, KEY_ID, accessKeyId, KEY_SECRET, secretAccessKey));
    }

    /** A receiver of events, with the secret that signs them. */
    public static Target webhook(String name, String url, String secret) {
        return of(name, Map.of(KIND, "webhook", URL, url, SECRET, secret));
    }

    /**
     * Reads a target from the fields that the file of targets has. Case, dashes and underscores in their names do not count.
     *
     * @param name 1 to 63 letters, digits, {@code .}, {@code _} or {@code -}, the first a letter or digit
     */
    public static Target of(String name, Map<String, String> fields) {
        return new Target(name, fields, Optional.empty());
    }

    /** Sets {@link #bucket()}. */
    public Target withBucket(String value) {
        return with(BUCKET, value);
    }

    /** Sets {@link #prefix()}, such as {@code backups/shop}. */
    public Target withPrefix(String value) {
        return with(PREFIX, value);
    }

    /** Sets {@link #keepsHistory()}. */
    public Target withHistory(boolean value) {
        return with(HISTORY, Boolean.toString(value));
    }

    /** Sets {@link #region()}. */
    public Target withRegion(String value) {
        return with(REGION, value);
    }

    /** Sets {@link #bytesPerSecond()}, 10,000 or more. */
    public Target withBytesPerSecond(long value) {
        return with(BANDWIDTH, value + "B");
    }

    /** Sets {@link #caFile()}. */
    public Target withCaFile(Path value) {
        return with(CA_FILE, value.toString());
    }

    /** Sets {@link #buckets()}. */
    public Target withBuckets(List<String> patterns) {
        return with(BUCKETS, String.join(",", patterns));
    }

    /** Sets {@link #proxy()}, such as {@code http://proxy.example.com:3128}. It may have a user and a password. */
    public Target withProxy(String url) {
        return with(PROXY, url);
    }

    /** Sets {@link #storageClass()}, such as {@code STANDARD_IA}. */
    public Target withStorageClass(String value) {
        return with(STORAGE_CLASS, value);
    }

    /** Sets {@link #encryption()}: {@code AES256} or {@code SSE-S3}, {@code aws:kms} or {@code SSE-KMS}, or {@code aws:kms:dsse}. */
    public Target withEncryption(String value) {
        return with(ENCRYPTION, value);
    }

    /** Sets {@link #kmsKeyId()}. The encryption is then {@code aws:kms} by default. */
    public Target withKmsKeyId(String value) {
        return with(KMS_KEY_ID, value);
    }

    /** Sets the session token of temporary credentials. {@link #withCredentials} takes one that changes. */
    public Target withSessionToken(String value) {
        return with(SESSION_TOKEN, value);
    }

    /** Sets the {@code Authorization} header of a webhook, such as {@code Bearer abc}. */
    public Target withAuthorization(String value) {
        return with(AUTHORIZATION, value);
    }

    /**
     * Takes the credentials from a supplier, in place of the fields. Several threads ask it, before each request, so it should cache
     * them. It may block. While it throws, mirrors and webhooks wait as for a target that is down, and lose nothing.
     */
    public Target withCredentials(Supplier<TargetCredentials> credentials) {
        return new Target(name, fields, Optional.of(credentials));
    }

    private Target with(String field, String value) {
        Map<String, String> changed = new HashMap<>(fields);
        changed.put(field, value);
        return new Target(name, changed, supplier);
    }

    /** The name by which mirrors and webhooks refer to it. */
    public String name() {
        return name;
    }

    /** What answers at the address. */
    public Kind kind() {
        return kind;
    }

    /** The first of the {@link #urls()}. Path and query of a webhook may be secret. */
    public URI url() {
        return urls.get(0);
    }

    /** The addresses. Only a KeplerFS cluster can have more than one. */
    public List<URI> urls() {
        return urls;
    }

    /** The bucket there, which takes the mirror of one bucket. Without it, each bucket goes to the one with its own name. */
    public Optional<String> bucket() {
        return bucket;
    }

    /** The folder in the bucket there that holds all objects of the backup, with a slash at its end. Empty for the whole bucket. */
    public String prefix() {
        return prefix;
    }

    /**
     * Whether the bucket there must keep versions, which is the default. If not, a delete or an overwrite destroys the copy too, and no
     * earlier time can be restored.
     */
    public boolean keepsHistory() {
        return keepsHistory;
    }

    /** The id of the access key there, as the target was made with it. Empty if there is none. */
    public String accessKeyId() {
        return ownCredentials.accessKeyId();
    }

    /** The secret of the access key, or the one that signs events, as the target was made with it. Empty if there is none. */
    public String secret() {
        return ownCredentials.secret();
    }

    /** The credentials for the next request. This calls the supplier, if the target has one, and throws what that throws. */
    public TargetCredentials credentials() {
        return supplier.isPresent() ? supplier.get().get() : ownCredentials;
    }

    /**
     * Whether the node asks the default provider of the AWS SDK for credentials, such as those of a role. It then needs
     * {@code software.amazon.awssdk:auth}, and {@link #credentials()} are empty.
     */
    public boolean usesAwsCredentials() {
        return usesAwsCredentials;
    }

    /** The HTTP proxy for all requests. Without one, the proxy settings of the JVM apply. Its user and password are secret. */
    public Optional<URI> proxy() {
        return proxy;
    }

    /** The {@code user:password} of the {@link #proxy()}, without percent-encoding. Empty if there is none. */
    public String proxyLogin() {
        String authority = proxy.map(URI::getRawAuthority).orElse("");
        String login = authority.substring(0, Math.max(0, authority.lastIndexOf('@')));
        return URLDecoder.decode(login.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** The storage class of the copies at an S3 server. The mirror's own objects have the default class of the bucket. */
    public Optional<String> storageClass() {
        return storageClass;
    }

    /** The value of the header {@code x-amz-server-side-encryption} for every object. */
    public Optional<String> encryption() {
        return encryption;
    }

    /** The id, alias or ARN of the key for SSE-KMS. */
    public Optional<String> kmsKeyId() {
        return Optional.ofNullable(fields.get(KMS_KEY_ID));
    }

    /** The region for which requests to S3 are signed, if the operator has named one. */
    public Optional<String> region() {
        return Optional.ofNullable(fields.get(REGION));
    }

    /** The most bytes of content that all buckets together send in a second. Empty for no limit. */
    public OptionalLong bytesPerSecond() {
        return bytesPerSecond.map(OptionalLong::of).orElse(OptionalLong.empty());
    }

    /** A PEM file with authorities to trust besides those of the JVM. */
    public Optional<Path> caFile() {
        return caFile;
    }

    /** The buckets that may use this target: names, or their start and a star. Default {@code *}. */
    public List<String> buckets() {
        return buckets;
    }

    /** Whether this bucket of the cluster may use the target. */
    public boolean allows(String source) {
        return buckets.stream()
                .anyMatch(pattern -> pattern.endsWith("*")
                        ? source.regionMatches(0, pattern, 0, pattern.length() - 1)
                        : pattern.equals(source));
    }

    /** Returns the same name, if a target can have it. */
    public static String checkName(String name) {
        if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,62}")) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(name) + "' is not the name of a target. It needs 1 to 63"
                            + " letters, digits, '.', '_' or '-', the first a letter or digit");
        }
        return name;
    }

    private Kind kindIn(Map<String, String> given) {
        return given.entrySet().stream()
                .filter(field -> plain(field.getKey()).equals(KIND))
                .findAny()
                .flatMap(field -> Words.constant(Kind.class, field.getValue()))
                .orElseThrow(() -> refusal("field 'kind' must be s3, kepler or webhook"));
    }

    /** Returns the fields under their own names, without empty ones. */
    private Map<String, String> knownFields(Map<String, String> given) {
        Map<String, String> known = new HashMap<>();
        new TreeMap<>(given).forEach((spelt, value) -> {
            String field = kind.allowed.stream()
                    .filter(allowed -> plain(allowed).equals(plain(spelt)))
                    .findAny()
                    .orElseThrow(() -> refusal("the kind " + kind.word() + " has no field '" + Excerpt.of(spelt)
                            + "'. It has " + String.join(", ", kind.allowed)));
            if (known.put(field, Words.trim(value)) != null) {
                throw refusal("field '" + field + "' is given twice");
            }
        });
        known.entrySet()
                .removeIf(field -> field.getValue().isEmpty()
                        && (MAY_BE_EMPTY.contains(field.getKey()) || kind.needed.contains(field.getKey())));
        List<String> missing = new ArrayList<>(kind.needed);
        missing.removeAll(known.keySet());
        if (supplier.isPresent() || known.containsKey(PROVIDER)) {
            missing.removeAll(CREDENTIALS);
        }
        if (!missing.isEmpty()) {
            throw refusal("field '" + missing.get(0) + "' is missing or empty");
        }
        new TreeMap<>(known).forEach(this::requireValue);
        return Map.copyOf(known);
    }

    private void requireValue(String field, String value) {
        if (value.isEmpty() && !field.equals(BUCKETS)) {
            throw refusal("field '" + field
                    + "' is empty, perhaps because a variable is not set. Give a value, or leave" + " the field out");
        } else if (!CREDENTIALS.contains(field)) {
            Words.named("target '" + name + "': field '" + field + "'", () -> Placeholders.requireNone(value));
        }
    }

    private static String plain(String field) {
        return field.replaceAll("[-_]", "").toLowerCase(Locale.ROOT);
    }

    private <T> Optional<T> read(String field, Function<String, T> reader) {
        try {
            return Optional.ofNullable(fields.get(field)).map(reader);
        } catch (IllegalArgumentException refused) {
            throw refusal("field '" + field + "': " + refused.getMessage());
        }
    }

    private IllegalArgumentException refusal(String problem) {
        return new IllegalArgumentException("target '" + name + "': " + problem);
    }

    /** Compares names and fields. A supplier of credentials does not count. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Target target && name.equals(target.name) && fields.equals(target.fields);
    }

    @Override
    public int hashCode() {
        return 31 * name.hashCode() + fields.hashCode();
    }

    /** Names the target and its hosts. It has no secret, no path and no query. */
    @Override
    public String toString() {
        return urls.stream()
                .map(url -> url.getScheme() + "://" + url.getRawAuthority())
                .collect(Collectors.joining(",", name + " (" + kind.word() + " at ", ")"));
    }
}
