package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.backend.swim.DropLog.Reason;
import io.keplerfs.spi.Keyring;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SealTest {
    private static final byte[] MESSAGE = "node-7 is alive".getBytes(StandardCharsets.UTF_8);
    private static final Optional<UUID> CLUSTER = Optional.of(new UUID(7, 7));
    private static final String SECRET = "correct horse battery";
    private static final String NEXT = "staple that horse";

    private final SecureRandom random = new SecureRandom();
    private final Seal sender = seal(SECRET);
    private final Seal receiver = seal(SECRET);
    private final Seal none = seal();

    private Seal seal(String... secrets) {
        return new Seal(new Keyring(List.of(secrets)), random);
    }

    @Test
    void aReceiverWithTheSecretUnwrapsTheMessage() throws Exception {
        byte[] envelope = sender.wrap(CLUSTER, MESSAGE);

        Seal.Unwrapped opened = receiver.unwrap(envelope);

        assertThat(opened.message()).isEqualTo(MESSAGE);
        assertThat(opened.cluster()).isEqualTo(CLUSTER);
        assertThat(envelope).hasSize(MESSAGE.length + Seal.OVERHEAD_BYTES);
        assertThat(new String(envelope, StandardCharsets.ISO_8859_1)).doesNotContain("node-7");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, Seal.PIECE_BYTES, Seal.PIECE_BYTES + 1, 2 * Seal.PIECE_BYTES, 100_000})
    void messagesOfAnyNumberOfPiecesArriveWhole(int size) throws Exception {
        byte[] message = new byte[size];
        random.nextBytes(message);

        assertThat(receiver.unwrap(sender.wrap(CLUSTER, message)).message()).isEqualTo(message);
        assertThat(none.unwrap(none.wrap(CLUSTER, message)).message()).isEqualTo(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "01", "12", "2", "021", "011", "0122"})
    void piecesCannotBeLeftOutSwappedOrRepeated(String order) {
        byte[] whole = sender.wrap(CLUSTER, new byte[3 * Seal.PIECE_BYTES]);
        int piece = (whole.length - Seal.START_BYTES) / 2;
        int header = Seal.START_BYTES - piece;
        ByteBuffer forged = ByteBuffer.allocate(header + order.length() * piece).put(whole, 0, header);
        order.chars().forEach(digit -> forged.put(whole, header + (digit - '0') * piece, piece));

        refused(Reason.BROKEN_SEAL, receiver, forged.array());
    }

    @Test
    void withoutSecretsEnvelopesAreNotSealed() throws Exception {
        byte[] envelope = none.wrap(Optional.empty(), MESSAGE);

        assertThat(seal().unwrap(envelope).message()).isEqualTo(MESSAGE);
        assertThat(seal().unwrap(envelope).cluster()).isEmpty();
        assertThat(envelope).hasSize(MESSAGE.length + Seal.OPEN_OVERHEAD_BYTES);
    }

    @Test
    void anotherSecretOrNoneIsRefused() {
        byte[] envelope = sender.wrap(CLUSTER, MESSAGE);

        refused(Reason.BROKEN_SEAL, seal(NEXT), envelope);
        refused(Reason.BROKEN_SEAL, none, envelope);
        refused(Reason.BROKEN_SEAL, receiver, none.wrap(CLUSTER, MESSAGE));
    }

    @Test
    void everyChangedBitIsRefusedAndDoesNotBlockTheOriginal() throws Exception {
        byte[] envelope = sender.wrap(CLUSTER, MESSAGE);
        for (int bit = 0; bit < envelope.length * 8; bit++) {
            byte[] forged = envelope.clone();
            forged[bit / 8] ^= (byte) (1 << bit % 8);

            refused(bit < 16 ? Reason.MALFORMED : Reason.BROKEN_SEAL, receiver, forged);
        }
        assertThat(receiver.unwrap(envelope).message()).isEqualTo(MESSAGE);
    }

    @Test
    void everyShorterPieceIsRefused() {
        byte[] envelope = sender.wrap(CLUSTER, MESSAGE);
        for (int length = 0; length < envelope.length; length++) {
            byte[] piece = Arrays.copyOf(envelope, length);

            refused(length < Seal.OPEN_OVERHEAD_BYTES ? Reason.MALFORMED : Reason.BROKEN_SEAL, receiver, piece);
        }
    }

    @Test
    void eachReceiverUnwrapsAnEnvelopeOnce() throws Exception {
        byte[] envelope = sender.wrap(CLUSTER, MESSAGE);
        receiver.unwrap(envelope);

        refused(Reason.REPLAYED, receiver, envelope);
        assertThat(seal(SECRET).unwrap(envelope).message()).isEqualTo(MESSAGE);
    }

    @Test
    void tooOldEnvelopesAreRefusedAndReorderedOnesAreNot() throws Exception {
        byte[] first = sender.wrap(CLUSTER, MESSAGE);
        byte[] second = sender.wrap(CLUSTER, MESSAGE);
        for (int i = 0; i < ReplayWindow.WIDTH - 2; i++) {
            sender.wrap(CLUSTER, MESSAGE);
        }
        byte[] last = sender.wrap(CLUSTER, MESSAGE);

        receiver.unwrap(last);

        refused(Reason.REPLAYED, receiver, first);
        assertThat(receiver.unwrap(second).message()).isEqualTo(MESSAGE);
    }

    @Test
    void aRecordedRunStaysRefusedAfterItsSenderHasStartedAgain() throws Exception {
        byte[] recorded = sender.wrap(CLUSTER, MESSAGE);
        receiver.unwrap(recorded);
        Seal again = seal(SECRET);

        assertThat(receiver.unwrap(again.wrap(CLUSTER, MESSAGE)).message()).isEqualTo(MESSAGE);

        refused(Reason.REPLAYED, receiver, recorded);
    }

    @Test
    void noTwoEnvelopesShareKeyAndNonce() {
        Set<String> runsAndCounters = new HashSet<>();
        for (Seal seal : List.of(sender, receiver, seal(SECRET))) {
            for (int i = 0; i < 100; i++) {
                byte[] envelope = seal.wrap(CLUSTER, MESSAGE);
                runsAndCounters.add(Arrays.toString(Arrays.copyOfRange(envelope, 22, 46)));
            }
        }
        assertThat(runsAndCounters).hasSize(300);
    }

    @Test
    void aSecretIsChangedStepByStepWithoutARefusal() throws Exception {
        List<Seal> nodes = List.of(sender, receiver, seal(SECRET));
        for (Keyring step : List.of(
                new Keyring(List.of(SECRET, NEXT)), new Keyring(List.of(NEXT, SECRET)), new Keyring(List.of(NEXT)))) {
            for (Seal node : nodes) {
                node.use(step);
                for (Seal from : nodes) {
                    for (Seal to : nodes) {
                        assertThat(to.unwrap(from.wrap(CLUSTER, MESSAGE)).message())
                                .isEqualTo(MESSAGE);
                    }
                }
            }
        }
        refused(Reason.BROKEN_SEAL, receiver, seal(SECRET).wrap(CLUSTER, MESSAGE));
    }

    @Test
    void aSenderThatChangesItsSecretCannotBeReplayedEither() throws Exception {
        receiver.use(new Keyring(List.of(SECRET, NEXT)));
        byte[] before = sender.wrap(CLUSTER, MESSAGE);
        receiver.unwrap(before);
        sender.use(new Keyring(List.of(NEXT, SECRET)));
        receiver.unwrap(sender.wrap(CLUSTER, MESSAGE));

        refused(Reason.REPLAYED, receiver, before);
    }

    @Test
    void theNumberOfRememberedRunsIsBounded() throws Exception {
        Seal small = new Seal(Keyring.of(SECRET), random, 3);
        byte[] first = sender.wrap(CLUSTER, MESSAGE);
        small.unwrap(first);
        for (int i = 0; i < 3; i++) {
            small.unwrap(seal(SECRET).wrap(CLUSTER, MESSAGE));
        }

        assertThat(small.unwrap(first).message()).as("forgotten, so new again").isEqualTo(MESSAGE);
    }

    private static void refused(Reason reason, Seal by, byte[] envelope) {
        assertThatThrownBy(() -> by.unwrap(envelope))
                .isInstanceOfSatisfying(
                        DroppedPacketException.class,
                        refused -> assertThat(refused.reason()).isEqualTo(reason));
    }
}
