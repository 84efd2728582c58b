package io.keplerfs;

import io.keplerfs.inner.Trait;
import io.keplerfs.text.Description;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Says how a file is deleted. Immutable: start from a preset, and refine it with the {@code with} methods. Conditions and
 * retries are those of {@linkplain PutOptions a put}.
 */
public final class DeleteOptions {
    private static final DeleteOptions DEFAULTS = new DeleteOptions(new Values());

    private final Values values;

    private DeleteOptions(Values values) {
        this.values = values;
    }

    /** Deletes without a condition, with {@link Durability#QUORUM}. */
    public static DeleteOptions defaults() {
        return DEFAULTS;
    }

    /** Deletes only the version with this {@linkplain FileInfo#etag() etag}. */
    public static DeleteOptions ifMatch(String etag) {
        return DEFAULTS.withIfMatch(etag);
    }

    /** The options of a delete that takes the place of a put, with its durability, timeout, conditions and id. */
    static DeleteOptions like(PutOptions put) throws InvalidRequestException {
        if (put.onlyIfAbsent() || put.ifNotTag().isPresent()) {
            throw new InvalidRequestException("a delete cannot have the conditions ifAbsent and ifNotTag");
        }
        DeleteOptions options = defaults().withDurability(put.durability()).withTimeout(put.timeout());
        options = put.ifMatch().map(options::withIfMatch).orElse(options);
        options = put.onlyIfPresent() ? options.withIfPresent() : options;
        options = put.ifTag().map(options::withIfTag).orElse(options);
        options = put.fencingToken().isPresent()
                ? options.withFencingToken(put.fencingToken().getAsLong())
                : options;
        return put.version()
                .map(put.isRetry() ? options::retryOf : options::withVersion)
                .orElse(options);
    }

    /** Replaces {@link #durability()}. */
    public DeleteOptions withDurability(Durability value) {
        Objects.requireNonNull(value, "durability");
        return with(changed -> changed.durability = value);
    }

    /** Adds the condition of {@link #ifMatch(String)}. */
    public DeleteOptions withIfMatch(String etag) {
        return with(changed -> changed.ifMatch = Optional.of(PutOptions.checkedEtag(etag)));
    }

    /** Deletes only if the file exists. Otherwise the delete fails with {@link NotFoundException}. */
    public DeleteOptions withIfPresent() {
        return with(changed -> changed.onlyIfPresent = true);
    }

    /** As {@link #withIfPresent()}, and the current version must have this {@linkplain FileInfo#hasTag tag}. */
    public DeleteOptions withIfTag(String tag) {
        return withRequired(Trait.of(tag));
    }

    /**
     * Internal: {@link #withIfTag} for the conditions of KeplerFS itself.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag")
    public DeleteOptions withRequired(Trait trait) {
        return withIfPresent().with(changed -> changed.required = Optional.of(trait));
    }

    /**
     * As {@link #withIfPresent()}, and a {@code Files.move} must have claimed the version that {@link #ifMatch()} names, or must not have.
     * It replaces {@link #ifTag()}, so a wrapper that copies that keeps this condition.
     *
     * @throws IllegalArgumentException without an etag
     */
    public DeleteOptions withIfClaimed(boolean isClaimed) {
        if (values.ifMatch.orElse("*").equals("*")) {
            throw new IllegalArgumentException("a claim is on one version, so name that with ifMatch first");
        }
        return withRequired(new Trait.Claim(values.ifMatch.orElseThrow(), isClaimed));
    }

    /** Lets {@link Versions#delete} remove a version in spite of a retention of the mode {@link Hold.Mode#GOVERNANCE}. */
    public DeleteOptions withHoldOverridden() {
        return with(changed -> changed.overridesHold = true);
    }

    /**
     * Deletes only if no higher token is stored with the file, and stores this one, even if the file does not exist.
     * See {@link PutOptions#withFencingToken}.
     *
     * @param token 0 or above
     */
    public DeleteOptions withFencingToken(long token) {
        return with(changed -> changed.fencingToken = PutOptions.checkedToken(token));
    }

    /** Gives a <b>new</b> delete an id of the caller's choice. See {@link PutOptions#withVersion}. */
    public DeleteOptions withVersion(VersionId newId) {
        return with(changed -> {
            changed.version = Optional.of(PutOptions.checked(newId));
            changed.retry = false;
        });
    }

    /**
     * Repeats a delete that <b>may have happened</b>, for example after an {@link IndeterminateException}. If it has happened,
     * the file is not deleted again, even if it was written since. See {@link PutOptions#retryOf}.
     *
     * @param sentId the id of the first attempt
     */
    public DeleteOptions retryOf(VersionId sentId) {
        return with(changed -> {
            changed.version = Optional.of(PutOptions.checked(sentId));
            changed.retry = true;
        });
    }

    /** Replaces {@link #timeout()}. */
    public DeleteOptions withTimeout(Duration value) {
        return with(changed -> changed.timeout = GetOptions.checkTimeout(value));
    }

    /** How many copies of the delete are durable when the call returns. */
    public Durability durability() {
        return values.durability;
    }

    /** The etag that the current version must have. Empty for no such condition. */
    public Optional<String> ifMatch() {
        return values.ifMatch;
    }

    /** True if the file must exist. */
    public boolean onlyIfPresent() {
        return values.onlyIfPresent;
    }

    /** See {@link #withIfClaimed}. Empty for no such condition. */
    public Optional<Boolean> ifClaimed() {
        String etag = ifMatch().orElse("");
        return values.required.orElse(null) instanceof Trait.Claim claim
                        && claim.etag().equals(etag)
                ? Optional.of(claim.isClaimed())
                : Optional.empty();
    }

    /** The tag that the current version must have. Empty for no such condition. */
    public Optional<String> ifTag() {
        return values.required.map(Trait::tag);
    }

    /**
     * Internal: {@link #ifTag()} with its type.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag")
    public Optional<Trait> required() {
        return values.required;
    }

    /** True after {@link #withHoldOverridden()}. */
    public boolean overridesHold() {
        return values.overridesHold;
    }

    /** The token that is compared and stored. Empty for none. */
    public OptionalLong fencingToken() {
        return values.fencingToken;
    }

    /** The id of the delete. Empty if the library chooses one. */
    public Optional<VersionId> version() {
        return values.version;
    }

    /** True if a delete with this {@link #version()} may have happened before. See {@link #retryOf}. */
    public boolean isRetry() {
        return values.retry;
    }

    /** The longest wait for a turn on a busy node and the commit together. */
    public Duration timeout() {
        return values.timeout;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof DeleteOptions options && values.all().equals(options.values.all());
    }

    @Override
    public int hashCode() {
        return values.all().hashCode();
    }

    @Override
    public String toString() {
        return new Description("DeleteOptions")
                .with("durability", values.durability)
                .with("ifMatch", values.ifMatch)
                .with("onlyIfPresent", values.onlyIfPresent)
                .with("ifTag", ifTag())
                .with("overridesHold", values.overridesHold)
                .with("fencingToken", values.fencingToken)
                .with("version", values.version)
                .with("retry", values.retry)
                .with("timeout", values.timeout)
                .toString();
    }

    private DeleteOptions with(Consumer<Values> change) {
        Values changed = new Values(values);
        change.accept(changed);
        return new DeleteOptions(changed);
    }

    /** The options themselves. They change only while {@link #with} makes new ones. */
    private static final class Values {
        Durability durability = Durability.QUORUM;
        Optional<String> ifMatch = Optional.empty();
        boolean onlyIfPresent;
        Optional<Trait> required = Optional.empty();
        boolean overridesHold;
        OptionalLong fencingToken = OptionalLong.empty();
        Optional<VersionId> version = Optional.empty();
        boolean retry;
        Duration timeout = PutOptions.DEFAULT_TIMEOUT;

        Values() {}

        Values(Values from) {
            durability = from.durability;
            ifMatch = from.ifMatch;
            onlyIfPresent = from.onlyIfPresent;
            required = from.required;
            overridesHold = from.overridesHold;
            fencingToken = from.fencingToken;
            version = from.version;
            retry = from.retry;
            timeout = from.timeout;
        }

        List<Object> all() {
            return List.of(
                    durability, ifMatch, onlyIfPresent, required, overridesHold, fencingToken, version, retry, timeout);
        }
    }
}
