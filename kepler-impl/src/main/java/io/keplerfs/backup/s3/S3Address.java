package io.keplerfs.backup.s3;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.text.UrlHost;
import java.net.URI;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where the requests for one bucket go. The bucket is part of the path, which needs no entry in DNS. At AWS it is part of the host,
 * and so it is if the operator's address begins with it.
 *
 * @param host as in the header Host
 * @param root the path of the bucket, without a slash at its end
 * @param folder begins the name of each object. Empty, or with a slash at its end
 * @param region as far as the host tells it
 */
record S3Address(String scheme, String host, String root, String folder, Optional<String> region, boolean isAws) {
    private static final Pattern AWS = Pattern.compile(".*\\.amazonaws\\.com(\\.cn)?");

    /** Google Cloud Storage and Cloudflare R2, whose region is {@code auto}. The group is a bucket before the host. */
    private static final Pattern WITHOUT_REGIONS = Pattern.compile(
            "(?:(.+)\\.)??(?:storage\\.googleapis|[0-9a-f]{32}(?:\\.[a-z]+)?\\.r2\\.cloudflarestorage)\\.com");

    private static final Pattern REGION = Pattern.compile(".*\\bs3\\b.*[.-]([a-z]{2}(?:-[a-z]+)+-[0-9]+)\\..*");

    static S3Address of(URI url, String bucket) {
        UrlHost authority = UrlHost.of(url).orElseThrow();
        String name = Ascii.toLowerCase(authority.name());
        Matcher provider = WITHOUT_REGIONS.matcher(name);
        boolean hasNoRegions = provider.matches();
        boolean isAws = AWS.matcher(name).matches();
        boolean hostHasBucket = name.matches(Pattern.quote(bucket) + "\\.(s3|oss|cos|obs)[.-].*")
                || (hasNoRegions && bucket.equals(provider.group(1)));
        // The certificate of AWS does not cover a name with dots.
        boolean addsToHost = !hostHasBucket && isAws && name.startsWith("s3") && bucket.matches("[^._]*");
        int usualPort = url.getScheme().equals("https") ? 443 : 80;
        String port = authority.port() < 0 || authority.port() == usualPort ? "" : ":" + authority.port();
        String path = CharMatcher.is('/').trimTrailingFrom(url.getRawPath());
        // The dashboard of R2 shows the address with the bucket.
        boolean pathHasBucket = hasNoRegions && path.equals("/" + bucket);
        Matcher region = REGION.matcher(name);
        return new S3Address(
                url.getScheme(),
                (addsToHost ? bucket + "." : "") + name + port,
                hostHasBucket || addsToHost || pathHasBucket ? path : path + "/" + bucket,
                "",
                hasNoRegions ? Optional.of("auto") : region.matches() ? Optional.of(region.group(1)) : Optional.empty(),
                isAws);
    }

    S3Address inFolder(String value) {
        return new S3Address(scheme, host, root, value, region, isAws);
    }

    /** @param name of an object within the folder, or empty for the bucket */
    String path(String name) {
        return name.isEmpty() && !root.isEmpty()
                ? root
                : root + "/" + PercentEncoding.PATH.encode(name.isEmpty() ? "" : folder + name);
    }

    URI uri(String name, String query) {
        return URI.create(scheme + "://" + host + path(name) + (query.isEmpty() ? "" : "?" + query));
    }
}
