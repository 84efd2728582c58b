package io.keplerfs.sim.whole;

import io.keplerfs.backend.memory.DiskTables.Slip;
import io.keplerfs.spi.QueueRow;

/** Finds the mistakes that the tables of a disk make under a {@link PlantedNodeBug}. */
final class BuggyTables {
    private BuggyTables() {}

    static Slip of(PlantedNodeBug bug) {
        return switch (bug) {
            case PIN_ANSWERS_HAVE ->
                new Slip() {
                    @Override
                    public boolean have(boolean really) {
                        return true;
                    }
                };
            case HINTS_NOT_QUEUED ->
                new Slip() {
                    @Override
                    public boolean keeps(QueueRow task) {
                        return !task.kind().equals("chunk");
                    }
                };
            case REFERENCE_NOT_RECORDED ->
                new Slip() {
                    @Override
                    public boolean keepsReferences() {
                        return false;
                    }
                };
            case REFERENCES_NOT_RELEASED ->
                new Slip() {
                    @Override
                    public boolean dropsReferences() {
                        return false;
                    }
                };
            case PENDING_WRITE_REMOVED_EARLY ->
                new Slip() {
                    @Override
                    public boolean keepsPendingWrites() {
                        return false;
                    }
                };
            default -> Slip.NONE;
        };
    }
}
