package io.keplerfs.files;

import org.junit.jupiter.api.Test;

/** Runs {@link HugeFileTest} with a whole terabyte, which takes several minutes of a processor. */
class HugeFileFigures {
    @Test
    void theWorkForATerabyteIsLinearInItsChunks() {
        new HugeFileTest().assertWorkIsLinear(HugeFileTest.TERABYTE);
    }
}
