package io.keplerfs.files.fast;

import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Tells the ledger what the delivery of a pending write stands for. Confined to the loop. */
final class DeliveryChange implements ChangeFunction {
    /** No answer to the write, which goes on as a version among others. */
    static final Refuse JOINS_HISTORY = new Refuse("the key keeps versions");

    private final RegisterValue written;
    private final OptionalLong mergedMillis;
    private final ChangeFunction decision;
    private final boolean isNew;
    private long unnamedUpToMillis;

    /** @param mergedMillis see {@link FormerClusterWrites#mergedMillis} */
    DeliveryChange(RegisterValue written, OptionalLong mergedMillis, ChangeFunction decision) {
        this(written, mergedMillis, decision, false);
    }

    private DeliveryChange(RegisterValue written, OptionalLong mergedMillis, ChangeFunction decision, boolean isNew) {
        this.isNew = isNew;
        this.written = written;
        this.mergedMillis = mergedMillis;
        this.decision = decision;
    }

    /** The same delivery with another decision. */
    DeliveryChange with(ChangeFunction other) {
        return new DeliveryChange(written, mergedMillis, other, isNew);
    }

    /** For a write that is no repetition, and so replaces what its writer knew. */
    DeliveryChange asNew(ChangeFunction other) {
        return new DeliveryChange(written, mergedMillis, other, true);
    }

    @Override
    public Decision apply(RegisterValue current) {
        // A full list of ancestors names the latest pending writes, and then one version of the owners.
        unnamedUpToMillis = written.ancestors().stream()
                .skip(RegisterValue.MAX_ANCESTORS - 2)
                .limit(written.ancestors().size() == RegisterValue.MAX_ANCESTORS ? 1 : 0)
                .filter(oldest ->
                        !current.names(oldest.id()) && !current.ledger().isDone(oldest.id()))
                .mapToLong(oldest -> oldest.id().notBeforeMillis().orElse(0))
                .max()
                .orElse(0);
        return decision.apply(current);
    }

    @Override
    public Optional<byte[]> outcomeOf(Decision made) {
        return made.equals(JOINS_HISTORY) ? Optional.empty() : ChangeFunction.super.outcomeOf(made);
    }

    /** Its writer knew these, so a repetition of one of them must not return. Some have never left this node. */
    @Override
    public List<VersionId> replacedWrites() {
        return isNew
                ? written.ancestors().stream().map(RegisterValue.PastWrite::id).toList()
                : List.of();
    }

    @Override
    public Ledger missedRequests() {
        return mergedMillis.isPresent()
                ? requestsOf(written, mergedMillis.getAsLong())
                : Ledger.EMPTY.forgetting(unnamedUpToMillis);
    }

    /** The clock of a client of the former cluster may have been ahead of the merge. */
    static Ledger requestsOf(RegisterValue former, long mergedMillis) {
        return (former.hasLedger() ? former.ledger() : Ledger.EMPTY).forgetting(mergedMillis);
    }
}
