package io.keplerfs.backup.index;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PartSearchTest {
    @Test
    void aSelectionHasTheLinesThatTheWholeIndexHasForItsKeys() throws IOException {
        Random random = new Random(1);
        Map<String, byte[]> objects = new HashMap<>();
        List<IndexHead.Run> runs = new ArrayList<>();
        for (int step = 1; step <= 4; step++) {
            List<IndexLine> lines = draw(random, 120 / step, step);
            List<List<IndexLine>> parts = Lists.partition(lines, 7);
            IndexHead.Run run = new IndexHead.Run("1-" + step, parts.size(), lines.size());
            for (int part = 0; part < parts.size(); part++) {
                objects.put(run.part(part), IndexFormat.encodePart(parts.get(part)));
            }
            runs.add(run);
        }
        IndexHead head = new IndexHead("id", 1, Coverage.NONE, runs, draw(random, 10, 5));
        List<IndexLine> all = read(head, KeySelection.ALL, objects);
        assertThat(all).hasSizeGreaterThan(50);
        for (int key = 0; key < 160; key++) {
            for (KeySelection selection :
                    List.of(new KeySelection("" + key, true), new KeySelection("" + key, false))) {
                assertThat(read(head, selection, objects))
                        .as("%s", selection)
                        .isEqualTo(all.stream()
                                .filter(line -> selection.includes(line.key()))
                                .toList());
            }
        }
    }

    private static List<IndexLine> draw(Random random, int count, int step) {
        return random.ints(count, 1, 150)
                .distinct()
                .mapToObj(Integer::toString)
                .sorted()
                .map(key -> random.nextInt(5) == 0 ? IndexLine.deleted(key) : new IndexLine(key, "0".repeat(32), step))
                .toList();
    }

    private static List<IndexLine> read(IndexHead head, KeySelection selection, Map<String, byte[]> objects)
            throws IOException {
        List<IndexLine> lines = new ArrayList<>();
        try (IndexTable table = IndexTable.of(head, selection, name -> Objects.requireNonNull(objects.get(name)))) {
            table.eachUnticked(lines::add);
        }
        return lines;
    }
}
