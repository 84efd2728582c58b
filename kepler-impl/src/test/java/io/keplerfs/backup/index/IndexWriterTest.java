package io.keplerfs.backup.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares an index with a map, through merges, new heads, takeovers and requests that fail before or after their effect. */
@Tag("long")
class IndexWriterTest {
    private static final Coverage WHOLE = new Coverage(true, 1, 1, false);

    private static final class Flaky implements IndexObjects {
        final Map<String, byte[]> objects = new TreeMap<>();
        final Random random;
        boolean fails;

        Flaky(Random random) {
            this.random = random;
        }

        private void mayFail() throws IndexException {
            if (fails && random.nextInt(30) == 0) {
                throw new IndexException("down", false, null);
            }
        }

        @Override
        public void put(String name, byte[] content) throws IndexException {
            mayFail();
            objects.put(name, content);
            mayFail();
        }

        @Override
        public byte[] get(String name, Optional<String> version) throws IndexException {
            assertThat(IndexFormat.headNumber(name))
                    .as("a part needs only one request")
                    .isPositive();
            return getPart(name, version);
        }

        @Override
        public byte[] getPart(String name, Optional<String> version) throws IndexException {
            mayFail();
            return Optional.ofNullable(objects.get(name)).orElseThrow(() -> IndexException.lost(name, "is missing"));
        }

        @Override
        public void delete(String name) {
            objects.remove(name);
        }

        @Override
        public List<String> list() {
            return List.copyOf(objects.keySet());
        }

        @Override
        public void eachVersion(Consumer<Version> listener) {
            throw new UnsupportedOperationException();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void theIndexIsEqualToTheModelAndStaysSmall(long seed) throws IOException {
        Random random = new Random(seed);
        Flaky target = new Flaky(random);
        Map<String, IndexLine> model = new TreeMap<>(RegisterKey::compareKeys);
        IndexWriter writer = new IndexWriter();
        writer.restart("one");
        for (int page = 1; page <= 400; page++) {
            for (int left = random.nextInt(page % 50 == 0 ? 5000 : 40); left >= 0; left--) {
                String key = List.of("a/", "\uffee", "\ud83d\ude00").get(random.nextInt(3)) + random.nextInt(4000);
                IndexLine line = random.nextInt(4) == 0 ? IndexLine.deleted(key) : new IndexLine(key, "v" + left, page);
                writer.add(line);
                model.compute(key, (same, before) -> line.isDeleted() ? null : line);
            }
            if (writer.needsNumber()) {
                writer.useNumber(page);
            }
            target.fails = page % 100 != 0;
            try {
                writer.commit(target, WHOLE);
                writer.compact(target);
                writer.audit(target).forEach(target::delete);
            } catch (IndexException failure) {
                assertThat(failure.isLoss()).as("%s", failure).isFalse();
            }
            if (!target.fails) {
                assertEqual(target, model);
            }
            if (page == 100) {
                writer = new IndexWriter();
                writer.load(target);
            }
        }
        assertThat(target.objects).hasSizeLessThan(30);
    }

    private static void assertEqual(Flaky target, Map<String, IndexLine> model) throws IOException {
        try (IndexTable table = new IndexSearch(target).current().orElseThrow()) {
            List<IndexLine> lines = new ArrayList<>();
            table.eachUnticked(lines::add);
            assertThat(lines).isEqualTo(List.copyOf(model.values()));
            for (IndexLine line : lines) {
                assertThat(table.tick(line.key())).contains(line);
            }
            assertThat(table.find("")).isEmpty();
            table.eachUnticked(lines::add);
            assertThat(lines).hasSameSizeAs(model.values());
        }
    }
}
