package io.keplerfs.files.context;

import com.google.common.hash.Hashing;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.Trait;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The condition of a put or delete about the current version.
 *
 * @param ifMatch etag that the current version must have
 * @param onlyIfAbsent whether the file must not exist
 * @param token fencing token. The condition fails if a higher one is stored
 * @param onlyIfPresent whether the file must exist
 * @param required what the current version must have
 * @param excluded what it must not have
 */
public record WriteCondition(
        Optional<String> ifMatch,
        boolean onlyIfAbsent,
        OptionalLong token,
        boolean onlyIfPresent,
        Optional<Trait> required,
        Optional<Trait> excluded) {
    private static final Pattern ETAG = Pattern.compile("[0-9a-f]{32}");

    /**
     * What a version has for as long as it keeps its upload and its notes. Its id alone does not tell, because a restore or a merge brings
     * an id back under another upload.
     */
    public static Trait stateOf(Manifest manifest) {
        return new Trait.State(digest(new WireWriter().version(manifest.upload()), manifest.notes()));
    }

    private static String digest(WireWriter start, Notes notes) {
        start.text(notes.tag());
        new TreeMap<>(notes.pairs()).forEach((name, value) -> start.text(name).text(value));
        return Hashing.sha256().hashBytes(start.toBytes()).toString().substring(0, 32);
    }

    public static WriteCondition of(PutOptions options) {
        return new WriteCondition(
                options.ifMatch(),
                options.onlyIfAbsent(),
                options.fencingToken(),
                options.onlyIfPresent(),
                options.required(),
                options.excluded());
    }

    public static WriteCondition of(DeleteOptions options) {
        return new WriteCondition(
                options.ifMatch(),
                false,
                options.fencingToken(),
                options.onlyIfPresent(),
                options.required(),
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
                version.required,
                version.excluded);
    }

    /** The condition under which an append commits, after this one has held for its base. {@link #stateOf} covers all other traits. */
    public WriteCondition ifStill(Optional<StoredVersion> base) {
        Optional<String> etag = base.map(version -> version.id().toString());
        Optional<Trait> state = base.map(version -> stateOf(version.manifest()));
        return new WriteCondition(etag, base.isEmpty(), token, base.isPresent(), state, Optional.empty());
    }

    /**
     * The condition of a write that reads its own file. An unconditional write counts as new content, so a fast delete that it has missed
     * would leave no conflict. It therefore excludes its own id, which always holds.
     */
    public WriteCondition readingOwnFile(VersionId write) {
        Optional<Trait> ownId = Optional.of(new Trait.Tag(write.toString()));
        return isAboutVersion() ? this : new WriteCondition(ifMatch, false, token, false, required, ownId);
    }

    /** A manifest takes its fencing token from the options. */
    public PutOptions addTokenTo(PutOptions options) {
        return token.isPresent() ? options.withFencingToken(token.getAsLong()) : options;
    }

    /** Whether the write depends on the current version. A fencing token alone does not. */
    public boolean isAboutVersion() {
        return ifMatch.isPresent() || onlyIfAbsent || onlyIfPresent || excluded.isPresent();
    }

    /** Whether the version that it names must be claimed, or must be unclaimed. */
    public boolean asksForClaim() {
        return required.orElse(null) instanceof Trait.Claim claim && ifMatch.equals(Optional.of(claim.etag()));
    }

    /** Whether it is the condition of {@link MoveClaim#ifUnchanged}. */
    public boolean excludesClaim() {
        return excluded.orElse(null) instanceof Trait.Claim claim
                && claim.isClaimed()
                && ifMatch.equals(Optional.of(claim.etag()));
    }

    /** The version that no move may have claimed. */
    public Optional<VersionId> unclaimedVersion() {
        return versionOfClaim(required, false).or(() -> versionOfClaim(excluded, true));
    }

    private static Optional<VersionId> versionOfClaim(Optional<Trait> trait, boolean isClaimed) {
        return trait.orElse(null) instanceof Trait.Claim claim && claim.isClaimed() == isClaimed
                ? Optional.of(claim.etag()).filter(ETAG.asMatchPredicate()).map(VersionId::parse)
                : Optional.empty();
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

    /** As {@link #check}, for the removal of a version. Only {@link Trait.SameNotes} is about that version, and not about the newest. */
    public void checkRemoval(RegisterKey key, RegisterValue current, History history, VersionId name)
            throws KeplerException {
        if (!(required.orElse(null) instanceof Trait.SameNotes judged)
                || history.newest()
                        .filter(newest -> newest.info(key).hasTag(judged.tag()))
                        .isPresent()) {
            check(key, current, history.newest());
            return;
        }
        new WriteCondition(ifMatch, onlyIfAbsent, token, onlyIfPresent, Optional.empty(), excluded)
                .check(key, current, history.newest());
        if (history.find(name)
                .filter(version -> !has(version.info(key), judged))
                .isPresent()) {
            throw ManifestCommitter.refusal(key, "version " + name + " has other notes by now", current);
        }
    }

    private Optional<String> violatedBy(FileInfo file, Manifest manifest) {
        if (onlyIfAbsent) {
            return Optional.of("it exists, with etag " + file.etag());
        }
        return ifMatch.filter(etag -> !etag.equals("*") && !etag.equals(file.etag()))
                .map(etag -> "its etag is " + file.etag() + ", not " + etag)
                .or(() -> required.filter(trait ->
                                !has(file, trait) && !(trait instanceof Trait.State && trait.equals(stateOf(manifest))))
                        .map(trait -> "its tag is not " + trait.tag()))
                .or(() -> excluded.filter(trait -> has(file, trait)).map(trait -> "its tag is " + trait.tag()));
    }

    private static boolean has(FileInfo file, Trait trait) {
        if (file.hasTag(trait.tag())) {
            return true;
        } else if (trait instanceof Trait.SameNotes) {
            return trait.equals(Trait.SameNotes.of(file.notes()))
                    || trait.equals(Trait.SameNotes.apartFromS3(file.notes()));
        } else if (trait instanceof Trait.Claim claim) {
            return claim.etag().equals(file.etag())
                    && claim.isClaimed()
                            == MoveNote.claims(file.etag(), file.notes().pairs());
        }
        return trait instanceof Trait.InMove && MoveClaim.isOpenIn(file);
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
