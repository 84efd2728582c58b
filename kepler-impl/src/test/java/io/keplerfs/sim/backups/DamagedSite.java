package io.keplerfs.sim.backups;

import io.keplerfs.ForbiddenException;
import io.keplerfs.Notes;
import io.keplerfs.backup.site.Site;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** Shows a site of any kind with some copies refused, or with one byte of them changed. Each read finds the same damage. */
record DamagedSite(BackupDraw.Damage damage, Set<String> keys, long seed) {
    private record Copy(byte[] bytes, Site.Description description) implements Site.Content {
        @Override
        public long sizeBytes() {
            return bytes.length;
        }

        @Override
        public InputStream stream(long offset, long length) {
            return new ByteArrayInputStream(bytes, (int) offset, (int) length);
        }
    }

    Site over(Site site) {
        return (Site) Proxy.newProxyInstance(
                Site.class.getClassLoader(), new Class<?>[] {Site.class}, (self, method, arguments) -> {
                    if (damage == BackupDraw.Damage.REFUSED_FOLDER
                            && method.getName().equals("stat")
                            && keys.contains((String) arguments[0])) {
                        throw new ForbiddenException("the target refuses " + arguments[0]);
                    }
                    try {
                        Object result = method.invoke(site, arguments);
                        return result instanceof Site.Content copy && keys.contains(((Site.Entry) arguments[0]).key())
                                ? damaged(copy)
                                : result;
                    } catch (InvocationTargetException failed) {
                        throw Objects.requireNonNull(failed.getCause());
                    }
                });
    }

    private Site.Content damaged(Site.Content copy) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] bytes;
        try (InputStream stream = copy.stream(0, copy.sizeBytes())) {
            bytes = stream.readAllBytes();
        }
        if (damage == BackupDraw.Damage.BYTE_OF_CONTENT) {
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        }
        return new Copy(
                bytes,
                switch (damage) {
                    case BYTE_OF_METADATA -> withOtherMetadata(copy.description(), random);
                    case BYTE_OF_PARTS -> withOtherParts(copy.description(), random);
                    default -> copy.description();
                });
    }

    private static Site.Description withOtherMetadata(Site.Description file, SplittableRandom random) {
        int field = random.nextInt(4);
        Notes notes = file.notes();
        return new Site.Description(
                field == 0 ? changed(file.contentType(), random) : file.contentType(),
                field == 1 ? changed(file.metadata(), random) : file.metadata(),
                field > 1 ? new Notes(notes.tag(), changed(notes.pairs(), random), notes.hold()) : notes,
                file.parts());
    }

    private static Site.Description withOtherParts(Site.Description file, SplittableRandom random) {
        List<Site.Part> parts = new ArrayList<>(file.parts());
        if (!parts.isEmpty()) {
            Site.Part last = parts.remove(parts.size() - 1);
            int field = random.nextInt(3);
            parts.add(new Site.Part(
                    last.number() + (field == 0 ? 1 : 0),
                    last.sizeBytes() + (field == 1 ? 1 : 0),
                    field == 2 ? changed(last.tag(), random) : last.tag()));
        }
        return new Site.Description(file.contentType(), file.metadata(), file.notes(), parts);
    }

    private static Map<String, String> changed(Map<String, String> pairs, SplittableRandom random) {
        Map<String, String> others = new TreeMap<>(pairs);
        if (!others.isEmpty()) {
            String name = List.copyOf(others.keySet()).get(random.nextInt(others.size()));
            others.computeIfPresent(name, (same, value) -> changed(value, random));
        }
        return others;
    }

    private static String changed(String text, SplittableRandom random) {
        if (text.isEmpty()) {
            return text;
        }
        int at = random.nextInt(text.length());
        return text.substring(0, at) + (text.charAt(at) == '1' ? '2' : '1') + text.substring(at + 1);
    }
}
