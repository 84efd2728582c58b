package io.keplerfs.folder;

import io.keplerfs.DeleteOptions;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.text.Description;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Says which files a call of a {@link Folder} takes, and who hears of them. Immutable: start from {@link #defaults()}, and refine it with
 * the {@code with} methods.
 *
 * <p>The listeners are called one at a time, on the caller's thread and on threads of the call. Other files wait for them. If one
 * throws, the call stops and throws that exception.
 */
public final class FolderOptions {
    /** Enough files for one fsync of a node to serve several, and few enough to leave buffers for other callers. */
    public static final int DEFAULT_PARALLELISM = 16;

    /** Each file that is on its way has a thread, and a buffer of up to 256 KiB. */
    public static final int MAX_PARALLELISM = 256;

    private static final FolderOptions DEFAULTS = new FolderOptions(new Values());

    private final Values values;

    private FolderOptions(Values values) {
        this.values = values;
    }

    /** Takes all files, and deletes nothing in the target. */
    public static FolderOptions defaults() {
        return DEFAULTS;
    }

    /** Takes only files that match one of the included globs. See {@link NameFilter}. */
    public FolderOptions withInclude(String... globs) {
        return withFilter(values.filter.withInclude(globs));
    }

    /** Neither reads, writes nor deletes files that match one of these globs. See {@link NameFilter}. */
    public FolderOptions withExclude(String... globs) {
        return withFilter(values.filter.withExclude(globs));
    }

    /** Replaces all that was included and excluded. */
    public FolderOptions withFilter(NameFilter filter) {
        Objects.requireNonNull(filter, "filter");
        return with(changed -> changed.filter = filter);
    }

    /**
     * Lets a sync delete the files of its target that the source lacks. It never deletes an excluded file. In a bucket it deletes last,
     * and only if no file has failed. In a directory it deletes first, which makes way for the new files. A {@linkplain
     * PastFolder#restore restore} deletes the files that are newer than its time.
     *
     * <p>A sync keeps local links, the stored file of a link that it has skipped, and stored files whose keys cannot be local names. It
     * removes the local directories that its deletes leave empty.
     *
     * <p>If its source has no file, a sync deletes only with {@link #withMaxDelete} or {@link #withConfirmation}. Otherwise it changes
     * nothing and throws a {@link io.keplerfs.PreconditionFailedException}.
     */
    public FolderOptions withDelete() {
        return with(changed -> changed.deletes = true);
    }

    /**
     * Limits how many files a sync, a delete, a purge or a restore may delete. The call counts them first. If there are more, it changes
     * nothing and throws a {@link io.keplerfs.PreconditionFailedException}, as a dry run does at its end. Files that appear after the
     * count fail once the limit is reached. A move takes no limit.
     *
     * @param files 0 or more. A purge counts versions
     */
    public FolderOptions withMaxDelete(long files) {
        if (files < 0) {
            throw new IllegalArgumentException("the limit of deletes is " + files + ", it must be 0 or more");
        }
        return with(changed -> changed.maxDelete = OptionalLong.of(files));
    }

    /**
     * Replaces no file, neither in a bucket nor in a directory. A file whose target exists is {@linkplain FileResult.Action#SKIPPED
     * skipped}, and a move keeps its source. A sync still deletes if it is told to.
     */
    public FolderOptions withNoClobber() {
        return with(changed -> changed.noClobber = true);
    }

    /**
     * Asks before a sync from an empty source deletes its target, and before a move replaces files. If the answer is false, the call
     * changes nothing and throws a {@link io.keplerfs.PreconditionFailedException}. A dry run asks nothing.
     */
    public FolderOptions withConfirmation(Predicate<FolderRisk> confirmation) {
        return with(changed -> changed.confirmation = Optional.of(confirmation));
    }

    /**
     * Tells a listener each glob that has matched no name, once the call has tried all files. A mistyped exclude protects nothing from a
     * delete, and a dry run shows that in time. Names in an excluded local directory are not read.
     */
    public FolderOptions withUnmatchedGlobs(Consumer<String> listener) {
        return with(changed -> changed.unmatchedGlobs = Optional.of(listener));
    }

    /** Changes nothing, and reports what the call would do. */
    public FolderOptions withDryRun() {
        return with(changed -> changed.dryRun = true);
    }

    /** Lets a {@link PastFolder} give each file the ACL of its older version, even with grants that the present file lacks. */
    public FolderOptions withApplySettings() {
        return with(changed -> changed.appliesSettings = true);
    }

    /**
     * Lets a sync take a local file for unchanged if it has the size and the time of the stored one, without reading it. That is faster,
     * but misses a change that keeps both.
     */
    public FolderOptions withTimesTrusted() {
        return with(changed -> changed.trustsTimes = true);
    }

    /** Lets an upload send what links point to, also outside its directory. A broken link and a loop fail. */
    public FolderOptions withLinksFollowed() {
        return with(changed -> changed.followsLinks = true);
    }

    /**
     * Sets how many files are on their way at a time. Outside a restore, each batch of deletes counts as one.
     *
     * @param files 1 to {@value #MAX_PARALLELISM}. The default is {@value #DEFAULT_PARALLELISM}, and 256 for a restore
     */
    public FolderOptions withParallelism(int files) {
        if (files < 1 || files > MAX_PARALLELISM) {
            throw new IllegalArgumentException("the parallelism is " + files + ", allowed are 1 to " + MAX_PARALLELISM);
        }
        return with(changed -> changed.parallelism = OptionalInt.of(files));
    }

    /** Tells a listener how far the whole call is. Except for a restore, it then counts the files of its source first. */
    public FolderOptions withProgress(Consumer<FolderProgress> listener) {
        return with(changed -> changed.progress = Optional.of(listener));
    }

    /** Tells a listener what became of each file, in the order in which they end. */
    public FolderOptions withResults(Consumer<FileResult> listener) {
        Objects.requireNonNull(listener, "listener");
        return with(changed -> changed.results = listener);
    }

    /**
     * Sets the options of each put and copy, such as durability and metadata. With {@link PutOptions#ifAbsent()}, a file whose target
     * exists is skipped.
     *
     * @throws IllegalArgumentException if the options have an etag or an id, which fit only one file
     */
    public FolderOptions withPuts(PutOptions options) {
        requireForAnyFile(options.ifMatch(), options.version());
        return with(changed -> changed.puts = options);
    }

    /** Sets the options of each read of a file. */
    public FolderOptions withGets(GetOptions options) {
        Objects.requireNonNull(options, "options");
        return with(changed -> changed.gets = options);
    }

    /**
     * Sets the options of each delete in a bucket.
     *
     * @throws IllegalArgumentException if the options have an etag or an id, which fit only one file
     */
    public FolderOptions withDeletes(DeleteOptions options) {
        requireForAnyFile(options.ifMatch(), options.version());
        return with(changed -> changed.deleteOptions = options);
    }

    private static void requireForAnyFile(Optional<?> etag, Optional<?> id) {
        if (etag.isPresent() || id.isPresent()) {
            throw new IllegalArgumentException("an etag or the id of a write fits one file, and not a whole folder");
        }
    }

    /** A silent dry run that only counts deletes, so that it reads no content. */
    FolderOptions forRehearsal() {
        return with(changed -> {
            changed.dryRun = true;
            changed.rehearsal = true;
            changed.maxDelete = OptionalLong.empty();
            changed.progress = Optional.empty();
            changed.results = result -> {};
            changed.unmatchedGlobs = Optional.empty();
        });
    }

    boolean isRehearsal() {
        return values.rehearsal;
    }

    OptionalLong maxDelete() {
        return values.maxDelete;
    }

    boolean noClobber() {
        return values.noClobber;
    }

    Optional<Predicate<FolderRisk>> confirmation() {
        return values.confirmation;
    }

    Optional<Consumer<String>> unmatchedGlobs() {
        return values.unmatchedGlobs;
    }

    NameFilter filter() {
        return values.filter;
    }

    boolean deletes() {
        return values.deletes;
    }

    boolean dryRun() {
        return values.dryRun;
    }

    boolean appliesSettings() {
        return values.appliesSettings;
    }

    boolean trustsTimes() {
        return values.trustsTimes;
    }

    boolean followsLinks() {
        return values.followsLinks;
    }

    int parallelism() {
        return values.parallelism.orElse(DEFAULT_PARALLELISM);
    }

    FolderOptions withDefaultParallelism(int files) {
        return withParallelism(values.parallelism.orElse(files));
    }

    Optional<Consumer<FolderProgress>> progress() {
        return values.progress;
    }

    Consumer<FileResult> results() {
        return values.results;
    }

    PutOptions putOptions() {
        return values.noClobber ? values.puts.withIfAbsent() : values.puts;
    }

    GetOptions getOptions() {
        return values.gets;
    }

    DeleteOptions deleteOptions() {
        return values.deleteOptions;
    }

    private FolderOptions with(Consumer<Values> change) {
        Values changed = new Values(values);
        change.accept(changed);
        return new FolderOptions(changed);
    }

    /** The options themselves. They change only while {@link #with} makes new ones. */
    private static final class Values {
        NameFilter filter = NameFilter.ALL;
        boolean deletes;
        boolean dryRun;
        boolean rehearsal;
        boolean noClobber;
        OptionalLong maxDelete = OptionalLong.empty();
        Optional<Predicate<FolderRisk>> confirmation = Optional.empty();
        Optional<Consumer<String>> unmatchedGlobs = Optional.empty();
        boolean appliesSettings;
        boolean trustsTimes;
        boolean followsLinks;
        OptionalInt parallelism = OptionalInt.empty();
        Optional<Consumer<FolderProgress>> progress = Optional.empty();
        Consumer<FileResult> results = result -> {};
        PutOptions puts = PutOptions.defaults();
        GetOptions gets = GetOptions.defaults();
        DeleteOptions deleteOptions = DeleteOptions.defaults();

        Values() {}

        Values(Values from) {
            filter = from.filter;
            deletes = from.deletes;
            dryRun = from.dryRun;
            rehearsal = from.rehearsal;
            noClobber = from.noClobber;
            maxDelete = from.maxDelete;
            confirmation = from.confirmation;
            unmatchedGlobs = from.unmatchedGlobs;
            appliesSettings = from.appliesSettings;
            trustsTimes = from.trustsTimes;
            followsLinks = from.followsLinks;
            parallelism = from.parallelism;
            progress = from.progress;
            results = from.results;
            puts = from.puts;
            gets = from.gets;
            deleteOptions = from.deleteOptions;
        }
    }

    @Override
    public String toString() {
        return new Description("FolderOptions")
                .with("filter", values.filter)
                .with("deletes", values.deletes)
                .with("dryRun", values.dryRun)
                .with("noClobber", values.noClobber)
                .with("maxDelete", values.maxDelete)
                .with("parallelism", values.parallelism)
                .toString();
    }
}
