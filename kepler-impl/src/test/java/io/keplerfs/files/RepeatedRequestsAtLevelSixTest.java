package io.keplerfs.files;

import io.keplerfs.base.wire.FormatLevel;

/** Repeats the same requests in a cluster that has not risen, whose values have no ledgers. */
class RepeatedRequestsAtLevelSixTest extends RepeatedRequestsTest {
    @Override
    FormatLevel level() {
        return FormatLevel.SIX;
    }
}
