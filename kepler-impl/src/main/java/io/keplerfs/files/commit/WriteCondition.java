package io.keplerfs.files.commit;

import com.google.common.hash.Hashing;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.inner.OldReleases;
import io.keplerfs.spi.RegisterKey;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * The condition of a put or delete about the current version.
 *
 * @param ifMatch etag that the current version must have
 * @param onlyIfAbsent whether the file must not exist
 * @param token fencing token. The condition fails if a higher one is stored
 * @param onlyIfPresent whether the file must exist
 * @param ifTag tag that the current version must have
 * @param ifNotTag tag that it must not have
 */
public record WriteCondition(
        Optional<String> ifMatch,
        boolean onlyIfAbsent,
        OptionalLong token,
        boolean onlyIfPresent,
        Optional<String> ifTag,
        Optional<String> ifNotTag) {
    private static final String STATE = "state-";

    /**
     * The tag that a version has for as long as it keeps its upload and its notes. Its id alone does not tell, because a restore or a merge
     * brings an id back under another upload. A node that does not know shared uploads finds this tag on no version.
     */
    public static String stateTag(Manifest manifest) {
        WireWriter state = new WireWriter()
                .version(manifest.upload())
                .text(manifest.notes().tag());
        new TreeMap<>(manifest.notes().pairs())
                .forEach((name, value) -> state.text(name).text(value));
        return STATE + Hashing.sha256().hashBytes(state.toBytes()).toString().substring(0, 32);
    }

    public static WriteCondition of(PutOptions options) {
        return new WriteCondition(
                options.ifMatch(),
                options.onlyIfAbsent(),
                options.fencingToken(),
                options.onlyIfPresent(),
                options.ifTag(),
                options.ifNotTag());
    }

    public static WriteCondition of(DeleteOptions options) {
        return new WriteCondition(
                options.ifMatch(),
                false,
                options.fencingToken(),
                options.onlyIfPresent(),
                options.ifTag(),
                Optional.empty());
    }

    /** Takes the condition on the version, and the token, from the other one where this one has none. */
    public WriteCondition orElse(WriteCondition other) {
        WriteCondition version = isAboutVersion() ? this : other;
        return new WriteCondition(
                version.ifMatch,
                version.onlyIfAbsent,
                token.isPresent() ? token : other.token,
                version.onlyIfPresent,
                version.ifTag,
                version.ifNotTag);
    }

    public PutOptions addTo(PutOptions plain) {
        PutOptions options = onlyIfAbsent
                ? plain.withIfAbsent()
                : ifMatch.map(plain::withIfMatch).orElse(plain);
        options = onlyIfPresent ? options.withIfPresent() : options;
        options = ifTag.map(options::withIfTag).orElse(options);
        options = ifNotTag.map(options::withIfNotTag).orElse(options);
        return token.isPresent() ? options.withFencingToken(token.getAsLong()) : options;
    }

    /** Whether the write depends on the current version. A fencing token alone does not. */
    public boolean isAboutVersion() {
        return ifMatch.isPresent() || onlyIfAbsent || onlyIfPresent || ifNotTag.isPresent();
    }

    boolean namesState() {
        return ifTag.filter(tag -> tag.startsWith(STATE)).isPresent();
    }

    public boolean isNone() {
        return !isAboutVersion() && token.isEmpty();
    }

    /**
     * Throws the outcome of the write if the condition does not hold.
     *
     * @param file the version that the condition is about
     */
    public void check(RegisterKey key, RegisterValue current, Optional<StoredVersion> file) throws KeplerException {
        if (onlyIfPresent && file.isEmpty()) {
            throw new NotFoundException(ManifestCommitter.name(key) + " does not exist");
        }
        Optional<String> violation = file.isPresent()
                ? violatedBy(file.get().info(key), file.get().manifest())
                : ifMatch.map(etag -> "it does not exist, so its etag cannot be " + etag);
        violation = violation.or(() -> violatedBy(Manifest.tokenOf(current)));
        if (violation.isPresent()) {
            throw ManifestCommitter.refusal(key, violation.get(), current);
        }
    }

    private Optional<String> violatedBy(FileInfo file, Manifest manifest) {
        if (onlyIfAbsent) {
            return Optional.of("it exists, with etag " + file.etag());
        }
        return ifMatch.filter(etag -> !etag.equals("*") && !etag.equals(file.etag()))
                .map(etag -> "its etag is " + file.etag() + ", not " + etag)
                .or(() -> ifTag.filter(
                                tag -> !hasTag(file, tag) && !(tag.startsWith(STATE) && tag.equals(stateTag(manifest))))
                        .map(tag -> "its tag is not " + tag))
                .or(() -> ifNotTag.filter(tag -> hasTag(file, tag)).map(tag -> "its tag is " + tag));
    }

    /** A version also has a tag that tells whether a file system has claimed it for a move. */
    private static boolean hasTag(FileInfo file, String tag) {
        return file.hasTag(tag) || OldReleases.describes(tag, file);
    }

    private Optional<String> violatedBy(OptionalLong stored) {
        return token.isPresent() && stored.orElse(0) > token.getAsLong()
                ? Optional.of("it was written with the fencing token " + stored.getAsLong() + ", and "
                        + token.getAsLong() + " is lower")
                : Optional.empty();
    }

    /** The stored token never falls, and it outlives the file. */
    public static OptionalLong highest(OptionalLong stored, OptionalLong given) {
        return stored.isPresent() && stored.getAsLong() > given.orElse(-1) ? stored : given;
    }
}
