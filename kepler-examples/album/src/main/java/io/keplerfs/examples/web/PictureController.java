package io.keplerfs.examples.web;

import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.KeplerNode;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.PutOptions;
import io.keplerfs.spring.DownloadOptions;
import io.keplerfs.spring.KeplerTemplate;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import javax.imageio.IIOException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.InputStreamSource;
import org.springframework.core.io.Resource;
import org.springframework.http.HttpStatus;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.multipart.MultipartFile;

/** Adds, lists, serves and deletes pictures. KeplerFS turns its own exceptions into responses such as 404 and 503. */
@RestController
@RequestMapping("/pictures")
class PictureController {
    private static final int PAGE_SIZE = 60;
    private static final int MAX_NAME_CHARACTERS = 200;

    /** An id never means another picture. */
    private static final DownloadOptions KEPT_BY_BROWSER =
            DownloadOptions.inline().withMaxAge(Duration.ofHours(1));

    /** @param next the parameter {@code after} of the following page. Null on the last one */
    record Page(List<Picture> pictures, @Nullable String next) {}

    private final Bucket pictures;
    private final KeplerTemplate template;
    private final String instance;

    PictureController(KeplerNode node, KeplerTemplate template) {
        this.pictures = node.cluster().bucket("pictures");
        this.template = template;
        this.instance = node.label();
    }

    /** Answers when a majority of the instances has the picture on disk. */
    @PostMapping
    ResponseEntity<Picture> add(@RequestParam MultipartFile file) throws IOException {
        PutOptions options = describe(file, Objects.requireNonNullElse(file.getOriginalFilename(), ""), instance);
        try (InputStream content = file.getInputStream()) {
            Picture added = Picture.of(pictures.put(newId(), content, options));
            return ResponseEntity.created(URI.create("/pictures/" + added.id())).body(added);
        }
    }

    @GetMapping
    Page list(@RequestParam Optional<String> after) throws IOException {
        ListOptions first = ListOptions.prefix("").withPageSize(PAGE_SIZE);
        ListPage page = pictures.listPage(after.map(first::withAfter).orElse(first));
        return new Page(
                page.files().stream().map(Picture::of).toList(), page.next().orElse(null));
    }

    /** Streams the picture, with its ETag and with ranges. */
    @GetMapping("/{id}")
    ResponseEntity<Resource> get(@PathVariable String id, RequestEntity<Void> request) throws IOException {
        return template.respond(pictures, id, KEPT_BY_BROWSER, request);
    }

    /** The first request makes the thumbnail, and all instances then serve it. KeplerFS deletes it after its picture. */
    @GetMapping("/{id}/thumbnail")
    ResponseEntity<Resource> thumbnail(@PathVariable String id, RequestEntity<Void> request) throws IOException {
        try {
            FileSnapshot thumbnail = template.variant(pictures, id, Thumbnail.NAME, Thumbnail::write);
            return template.respond(thumbnail, KEPT_BY_BROWSER, request);
        } catch (IIOException notForTheJdk) {
            return get(id, request); // A browser can show more than the JDK can read.
        }
    }

    @DeleteMapping("/{id}")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    void delete(@PathVariable String id) throws IOException {
        pictures.delete(id);
    }

    /** A listing is sorted by key. The time in the key runs backwards, so the newest picture comes first. */
    static String newId() {
        return Long.toHexString(Long.MAX_VALUE - System.currentTimeMillis()) + "-" + UUID.randomUUID();
    }

    /** Checks that the content is a picture, and returns what is stored with it. */
    static PutOptions describe(InputStreamSource content, String name, String instance) throws IOException {
        return PutOptions.defaults()
                .withContentType(ImageCheck.mediaType(content))
                .withMetadata(Picture.NAME, shorten(name))
                .withMetadata(Picture.INSTANCE, instance);
    }

    private static String shorten(String name) {
        int[] shown = name.codePoints()
                .filter(character -> !Character.isISOControl(character))
                .limit(MAX_NAME_CHARACTERS)
                .toArray();
        String shortened = new String(shown, 0, shown.length).strip();
        return shortened.isEmpty() ? "picture" : shortened;
    }
}
