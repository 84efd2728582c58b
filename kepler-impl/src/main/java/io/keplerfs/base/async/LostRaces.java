package io.keplerfs.base.async;

import io.keplerfs.Notes;
import io.keplerfs.values.VersionId;

/** Lets a gateway tell the bucket of its node about a change that the gateway itself has refused, so that the next attempt gets its turn. */
public interface LostRaces {
    /** A caller wanted to give these notes to a version that is gone. */
    void lostRace(String key, VersionId seen, Notes notes);
}
