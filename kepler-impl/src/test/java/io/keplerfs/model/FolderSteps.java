package io.keplerfs.model;

import static io.keplerfs.model.Deployment.BUCKET;
import static io.keplerfs.model.Deployment.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.folder.FileResult;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderException;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Syncs and point-in-time restores. A call that fails must leave each file as it was, or as it should become. */
record FolderSteps(Deployment deployment, Model model, FileSteps files, Path work) {
    private static final FolderOptions DELETING =
            FolderOptions.defaults().withDelete().withConfirmation(emptySource -> true);

    private interface Call {
        void run() throws IOException;
    }

    String syncUp(Random random) throws IOException {
        String prefix = Model.anyOf(Model.FOLDERS, random);
        Path directory = Files.createTempDirectory(work, "up");
        Map<String, Content> local = new TreeMap<>();
        for (String name : Model.NAMES) {
            Content fresh = Content.random(random);
            Content stored = model.files.getOrDefault(prefix + name, fresh);
            Content content = Model.anyOf(List.of(stored, stored.changed(), fresh), random);
            if (random.nextInt(4) > 0) {
                local.put(prefix + name, content);
                Files.createDirectories(directory.resolve(name).getParent());
                Files.write(directory.resolve(name), content.bytes());
            }
        }
        Folder folder = Folder.of(deployment.anyHealthyNode(random).bucket(BUCKET), prefix);
        Call sync = () -> folder.syncFrom(directory, DELETING);
        String first = change(model.with(prefix, local), sync);
        if (!local.isEmpty()) {
            String key = Model.anyOf(List.copyOf(local.keySet()), random);
            local.put(key, edit(directory.resolve(key.substring(prefix.length()))));
        }
        return "sync twice to " + prefix + first + change(model.with(prefix, local), sync);
    }

    /** Changes the bytes of a file, and keeps its size and time. */
    private static Content edit(Path file) throws IOException {
        FileTime time = Files.getLastModifiedTime(file);
        Content content = new Content(Files.readAllBytes(file)).changed();
        Files.setLastModifiedTime(Files.write(file, content.bytes()), time);
        return content;
    }

    /** Always into the same directory, so that files there are replaced and deleted. */
    String syncDown(Random random) throws IOException {
        Path directory = work.resolve("down");
        Folder folder = Folder.of(deployment.anyReader(random).bucket(BUCKET));
        patiently().ignoreException(FolderException.class).until(() -> folder.syncTo(directory, DELETING), any -> true);
        Map<String, Content> local = new TreeMap<>();
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path file : tree.filter(Files::isRegularFile).toList()) {
                String name = directory.relativize(file).toString().replace(File.separatorChar, '/');
                local.put(name, new Content(Files.readAllBytes(file)));
            }
        }
        assertThat(local).isEqualTo(model.files);
        return "sync to a directory";
    }

    /** Remembers the present as a time to restore. No write shares its millisecond. */
    void notePast() {
        Instant time = Instant.ofEpochMilli(System.currentTimeMillis() + 1);
        patiently().pollInterval(Duration.ofMillis(2)).until(() -> System.currentTimeMillis() > time.toEpochMilli());
        model.pasts.add(new Model.Past(time, Map.copyOf(model.files)));
    }

    String restoreToPast(Random random) throws IOException {
        Model.Past past = Model.anyOf(model.pasts, random);
        String prefix = Model.anyOf(Model.FOLDERS, random);
        PastFolder folder = PastFolder.of(deployment.anyHealthyNode(random), BUCKET, prefix, past.time());
        Map<String, Content> wanted = model.with(prefix, Model.below(prefix, past.files()));
        return "restore " + folder + change(wanted, () -> folder.restore(DELETING));
    }

    private String change(Map<String, Content> wanted, Call call) throws IOException {
        try {
            call.run();
            model.files.clear();
            model.files.putAll(wanted);
            return "";
        } catch (FolderException incomplete) {
            List<FileResult> failures = incomplete.report().failures();
            acceptEither(wanted, failures.stream().anyMatch(FolderSteps::isIndeterminate));
            return ": " + failures.stream().map(FileResult::reason).findFirst().orElse("stopped");
        } catch (UnavailableException | NotFoundException refused) {
            return ": " + refused.getMessage();
        }
    }

    private static boolean isIndeterminate(FileResult result) {
        return result.failure().orElseThrow() instanceof IndeterminateException;
    }

    /** A write in doubt may still appear, until a later one of its key is acknowledged. */
    private void acceptEither(Map<String, Content> wanted, boolean inDoubt) {
        KeplerCluster node = deployment.nodes.cluster();
        Map<String, Content> found = Deployment.read(deployment.bucket());
        for (String key : Model.differences(model.files, wanted)) {
            assertThat(found.get(key)).as(key).isIn(model.files.get(key), wanted.get(key));
            model.files.compute(key, (same, before) -> found.get(key));
            if (inDoubt) {
                files.delete(node, key);
            }
        }
    }
}
