package io.keplerfs.files;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plants a mistake in each rule by which a node that returns gets its files in bulk, and shows that a test finds it. */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedCatchUpBugsTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            BulkOffer; !sets.isMajority(voters); false; BulkCatchUpTest#aHintStaysUntilAMajorityHasToldItsBallots
            BulkOffer; value.accepted().equals(one.ballot()); true; BulkCatchUpTest#aValueThatIsReplacedMeanwhileNeverArrivesUnderTheOldBallot
            BulkOffer; == OfferResult.TAKEN; != OfferResult.TURNED_AWAY; BulkCatchUpTest#aRegisterWithAHigherPromiseGetsARoundOfItsOwnAndHoldsUpNoOther
            AcceptorServer; denied(transaction, bulk, bucket); null; BulkCatchUpTest#anOwnerRefusesAcceptsOfAnotherStage
            ManifestCatchUp; attempt < BULK_ATTEMPTS; false; BulkCatchUpTest#aBulkMessageThatFailsOnceIsSentAgain
            """)
    void aPlantedBugIsFound(String file, String right, String wrong, String test) {
        PlantedSource.assertFound(file, right, wrong, test);
    }
}
