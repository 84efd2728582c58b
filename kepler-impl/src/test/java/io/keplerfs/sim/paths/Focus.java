package io.keplerfs.sim.paths;

import io.keplerfs.sim.paths.CallerProcess.Faults;
import java.io.Serializable;
import java.util.List;

/**
 * What each {@link Round} of a hunt takes in place of its draws, so that a few seeds bring one bug out.
 *
 * @param takesSingleSteps whether no file system leaves its moves and deletes to its node
 */
record Focus(
        List<PathCaller.Job> jobs,
        List<BucketCaller.Job> bucketJobs,
        List<String> files,
        Faults faults,
        boolean hasLongWork,
        boolean takesSingleSteps)
        implements Serializable {
    /** Only file systems race, for two files and without faults. */
    static Focus on(PathCaller.Job... jobs) {
        return new Focus(List.of(jobs), List.of(), List.of("a", "b"), Faults.NONE, false, false);
    }

    Focus beside(BucketCaller.Job... others) {
        return new Focus(jobs, List.of(others), files, faults, hasLongWork, takesSingleSteps);
    }

    Focus withFiles(String... names) {
        return new Focus(jobs, bucketJobs, List.of(names), faults, hasLongWork, takesSingleSteps);
    }

    Focus with(Faults rates) {
        return new Focus(jobs, bucketJobs, files, rates, hasLongWork, takesSingleSteps);
    }

    Focus withLongWork() {
        return new Focus(jobs, bucketJobs, files, faults, true, takesSingleSteps);
    }

    Focus inSingleSteps() {
        return new Focus(jobs, bucketJobs, files, faults, hasLongWork, true);
    }
}
