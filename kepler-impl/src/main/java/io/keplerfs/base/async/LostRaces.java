package io.keplerfs.base.async;

import io.keplerfs.Notes;
import io.keplerfs.values.VersionId;

/** Lets a gateway tell the bucket of its node about a change that the gateway itself has refused, so that the next attempt gets its turn. */
public interface LostRaces {
    /**
     * A caller wanted to give these notes to a version that is gone.
     *
     * @param comesBack whether the request shows that the caller will try again with the current version
     */
    void lostRace(String key, VersionId seen, Notes notes, boolean comesBack);
}
