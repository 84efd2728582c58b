package io.keplerfs.gateway.s3.checksum;

import static io.keplerfs.gateway.s3.RecordedRequest.assertRefused;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.RunningHash;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ChecksumTest {
    private static Checksum.OfPart part(ChecksumAlgorithm algorithm, byte[] content) {
        return new Checksum.OfPart(Checksum.of(algorithm, algorithm.digest(content)), content.length);
    }

    @ParameterizedTest
    @CsvSource({
        "CRC32, cbf43926",
        "CRC32C, e3069283",
        "CRC64NVME, ae8b14860a799888",
        "SHA1, f7c3bc1d808e04732adf679965ccc34ca7ae3441",
        "SHA256, 15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225",
        "SHA512, d9e6762dd1c8eaf6d61b3c6192fc408d4d6d5f1176d0c29169bc24e71c3f274ad27fcd5811b313d681f7e55ec02d73d499c95455b6b5bb503acf574fba8ffe85",
        "MD5, 25f9e794323b453885f5181f1b624d0b",
        "XXHASH64, 8cb841db40e6ae83",
        "XXHASH3, 72dcb18b67a17dff",
        "XXHASH128, 33119477ede5dcd5e9716427681d5860"
    })
    void eachAlgorithmGivesItsCheckValueWhereverTheBytesAreCut(ChecksumAlgorithm algorithm, String check) {
        ByteBuffer digits = ByteBuffer.wrap("123456789".getBytes(US_ASCII));
        for (int cut = 0; cut <= 9; cut++) {
            RunningHash digest = algorithm.start();
            digest.update(digits.slice(0, cut));
            digest.update(digits.slice(cut, 9 - cut));
            assertThat(digest.finish()).asHexString().isEqualToIgnoringCase(check);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CRC32", "CRC32C", "CRC64NVME"})
    void theCrcsOfPartsCombineToThatOfTheWhole(ChecksumAlgorithm algorithm) {
        byte[] whole = new byte[100_000];
        new Random(1).nextBytes(whole);
        int[] cuts = {0, 1, 1, 70_001, whole.length};
        List<Checksum.OfPart> parts = IntStream.range(1, cuts.length)
                .mapToObj(i -> part(algorithm, Arrays.copyOfRange(whole, cuts[i - 1], cuts[i])))
                .toList();

        assertThat(Checksum.ofParts(Checksum.Type.FULL_OBJECT, parts))
                .isEqualTo(part(algorithm, whole).checksum());
    }

    @Test
    void aCompositeChecksumHashesThoseOfThePartsAndCountsThem() {
        Checksum composite = Checksum.ofParts(
                Checksum.Type.COMPOSITE,
                List.of(part(ChecksumAlgorithm.SHA1, new byte[] {'a'}), part(ChecksumAlgorithm.SHA1, new byte[] {'b'
                })));

        assertThat(composite.value()).isEqualTo("AFZUCsYjfQJj3Q+qRcccc7xIDzQ=-2");
        assertThat(composite.type()).isEqualTo(Checksum.Type.COMPOSITE);
        assertThat(Checksum.parse(composite.toString())).isEqualTo(composite);
    }

    @Test
    void onlyACrcCanCoverAWholeUploadInParts() {
        assertThat(ChecksumAlgorithm.CRC32.multipartType(Optional.empty())).isEqualTo(Checksum.Type.COMPOSITE);
        assertThat(ChecksumAlgorithm.CRC32.multipartType(Optional.of("FULL_OBJECT")))
                .isEqualTo(Checksum.Type.FULL_OBJECT);
        assertThat(ChecksumAlgorithm.CRC64NVME.multipartType(Optional.empty())).isEqualTo(Checksum.Type.FULL_OBJECT);
        assertRefused(S3Error.INVALID_REQUEST, () -> ChecksumAlgorithm.SHA1.multipartType(Optional.of("FULL_OBJECT")));
        assertRefused(
                S3Error.INVALID_REQUEST, () -> ChecksumAlgorithm.CRC64NVME.multipartType(Optional.of("COMPOSITE")));
    }

    @Test
    void theLanesOfCrc64GiveWhatSingleBytesGive() {
        byte[] bytes = new byte[200];
        new Random(2).nextBytes(bytes);
        for (int length = 0; length < 190; length++) {
            RunningHash whole = ChecksumAlgorithm.CRC64NVME.start();
            whole.update(ByteBuffer.wrap(bytes).slice(3, length + 2).position(2));
            RunningHash single = ChecksumAlgorithm.CRC64NVME.start();
            IntStream.range(5, 5 + length).forEach(at -> single.update(ByteBuffer.wrap(bytes, at, 1)));
            assertThat(whole.finish()).isEqualTo(single.finish());
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyComputedValueIsAValidClaim(ChecksumAlgorithm algorithm) {
        Checksum computed = Checksum.of(algorithm, algorithm.digest(new byte[1]));
        assertThat(Checksum.claimed(algorithm, computed.value())).isEqualTo(computed);
    }
}
