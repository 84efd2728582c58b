package io.keplerfs.values;

import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.HostText;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.UrlHost;
import io.keplerfs.text.Words;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;

/** Reads the fields of a {@link Target}. Each method throws an IllegalArgumentException that repeats no secret. */
final class TargetText {
    static final String KMS = "aws:kms";

    /** With less, a server ends the request before one chunk has arrived. */
    private static final long LEAST_BYTES_PER_SECOND = 10_000;

    /** With the folder of a bucket, it leaves 800 of the 1,024 bytes of a name. */
    private static final int MAX_PREFIX_LENGTH = 128;

    private TargetText() {}

    static List<URI> gateways(String text) {
        if (text.contains("@")) {
            throw new IllegalArgumentException("it takes no user and no password");
        }
        return HostText.urls(text).stream()
                .flatMap(url -> address(url.toString()).stream())
                .toList();
    }

    /** No message and no cause repeats the text, because it may have a token. */
    static List<URI> address(String text) {
        String needed = "an address such as https://example.com:9000 is needed";
        try {
            URI url = new URI(text.replaceFirst("(?i)^https:", "https:").replaceFirst("(?i)^http:", "http:"));
            if (UrlHost.hasLogin(url)) {
                throw new IllegalArgumentException("it takes no user and no password");
            } else if (!String.valueOf(url.getScheme()).matches("https?")
                    || UrlHost.of(url).isEmpty()
                    || url.getRawFragment() != null) {
                throw new IllegalArgumentException(needed);
            }
            return List.of(url);
        } catch (URISyntaxException unusedBecauseItQuotes) {
            throw new IllegalArgumentException(needed);
        }
    }

    static String bucketName(String text) {
        String name = BucketAndKey.bucketOnly(text);
        if (!BucketAndKey.isBucketName(name)) {
            throw new IllegalArgumentException("'" + Excerpt.of(name) + "'" + BucketAndKey.NO_BUCKET_NAME);
        }
        return name;
    }

    /** Allows only folders that every server stores and lists under their own names. */
    static String prefix(String text) {
        String folder = text.replaceFirst("^/", "").replaceFirst("(?<!/)$", "/");
        if (folder.length() > MAX_PREFIX_LENGTH
                || !folder.matches("([A-Za-z0-9][A-Za-z0-9._-]*/)+")
                || ("/" + folder).matches(".*(/xl\\.meta|__XLDIR__|\\.versions)/.*")) {
            throw new IllegalArgumentException("'" + Excerpt.of(text)
                    + "' is no folder such as backups/shop. It may have " + (MAX_PREFIX_LENGTH - 1)
                    + " letters, digits, '.', '_', '-' or '/', and each part begins with a letter or digit");
        }
        return folder;
    }

    /** The text may be a secret in the wrong field. */
    static String credentialsProvider(String text) {
        if (!Words.keyword(text).equals("aws")) {
            throw new IllegalArgumentException("it must be aws, for the default provider of the AWS SDK");
        }
        return "aws";
    }

    static boolean truth(String text) {
        return switch (Words.keyword(text)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException("it must be true or false");
        };
    }

    static long bandwidth(String text) {
        if (text.matches("[0-9._]+")) {
            throw new IllegalArgumentException("it needs a unit, such as 20MB/s");
        }
        long bytes = SizeText.DECIMAL.bytesPerSecond(text, 1);
        if (bytes < LEAST_BYTES_PER_SECOND) {
            throw new IllegalArgumentException("at least 10kB/s are needed. Leave the field out for no limit");
        }
        return bytes;
    }

    static List<String> patterns(String text) {
        List<String> patterns = Words.list(text);
        if (patterns.isEmpty()) {
            throw new IllegalArgumentException("it names no bucket. Leave the field out to allow all");
        }
        for (String pattern : patterns) {
            if (!BucketAndKey.isBucketName(pattern) && !pattern.matches("[a-z0-9.-]{0,62}\\*")) {
                throw new IllegalArgumentException("'" + Excerpt.of(pattern)
                        + "' names no buckets. Write the name of a bucket, or the start of names such as logs-*");
            }
        }
        return patterns;
    }

    /** Google Cloud Storage also allows underscores, and longer names. */
    static String s3BucketName(String text) {
        return text.matches("[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]") && !text.contains("..") ? text : bucketName(text);
    }

    /** The port is needed, because tools differ in their default. */
    static URI proxy(String text) {
        String needed = "an HTTP proxy with its port is needed, such as http://proxy.example.com:3128";
        try {
            URI url = new URI(text.contains("://") ? text.replaceFirst("(?i)^http:", "http:") : "http://" + text);
            if (!"http".equals(url.getScheme())
                    || UrlHost.of(url).filter(proxy -> proxy.port() > 0).isEmpty()
                    || !url.getRawPath().matches("/?")
                    || url.getRawQuery() != null
                    || url.getRawFragment() != null) {
                throw new IllegalArgumentException(needed);
            }
            return url;
        } catch (URISyntaxException unusedBecauseItQuotes) {
            throw new IllegalArgumentException(needed);
        }
    }

    /** Each provider has classes of its own, so only the server can tell whether one exists. */
    static String storageClass(String text) {
        if (!text.matches("[A-Za-z][A-Za-z0-9_.-]{0,63}")) {
            throw new IllegalArgumentException("'" + Excerpt.of(text) + "' is no storage class such as STANDARD_IA");
        }
        return text.toUpperCase(Locale.ROOT);
    }

    static String encryption(String text) {
        return switch (Words.keyword(text)) {
            case "aes256", "sse-s3" -> "AES256";
            case KMS, "sse-kms" -> KMS;
            case "aws:kms:dsse", "dsse-kms" -> "aws:kms:dsse";
            default ->
                throw new IllegalArgumentException("it must be AES256 (SSE-S3), aws:kms (SSE-KMS) or aws:kms:dsse");
        };
    }
}
