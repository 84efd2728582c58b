package io.keplerfs.examples.web;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerNode;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.spring.KeplerTemplate;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * Lets the browser send a picture straight to the gateway of the node. The holder of a link can send anything, and send again. So
 * the file arrives in a bucket that nobody is shown, and only the version that was checked becomes a picture.
 */
@RestController
@RequestMapping("/uploads")
class DirectUploadController {
    private static final long MAX_BYTES = 20 << 20; // as in application.yaml
    private static final Duration LINK_LIFETIME = Duration.ofMinutes(10);
    private static final Duration ABANDONED_AFTER = Duration.ofHours(1);

    record Link(UUID id, URI url) {}

    private final KeplerNode node;
    private final KeplerTemplate template;
    private final Bucket incoming;
    private final Bucket pictures;

    DirectUploadController(KeplerNode node, KeplerTemplate template) {
        this.node = node;
        this.template = template;
        this.incoming = template.bucket("incoming");
        this.pictures = template.bucket("pictures");
    }

    /** Answers 204 if this instance runs no gateway. The page then posts the picture to the application. */
    @PostMapping
    ResponseEntity<Link> sign() throws IOException {
        if (node.httpUri().isEmpty()) {
            return ResponseEntity.noContent().build();
        }
        deleteAbandoned();
        UUID id = UUID.randomUUID();
        URI url = template.signUpload(incoming.name(), id.toString(), MAX_BYTES, LINK_LIFETIME);
        return ResponseEntity.ok(new Link(id, url));
    }

    /** Checks an upload, and copies it into the album. The copy of a large picture moves no byte. */
    @PostMapping("/{id}")
    ResponseEntity<Picture> finish(@PathVariable UUID id, @RequestParam String name) throws IOException {
        FileSnapshot upload = incoming.snapshot(id.toString(), GetOptions.defaults());
        try {
            PutOptions options = PictureController.describe(upload::stream, name, node.label());
            Picture added =
                    Picture.of(pictures.join(PictureController.newId(), List.of(Piece.of(upload.info())), options));
            return ResponseEntity.created(URI.create("/pictures/" + added.id())).body(added);
        } finally {
            incoming.deleteAsync(id.toString()); // If this fails, the upload counts as abandoned.
        }
    }

    private void deleteAbandoned() throws IOException {
        Instant limit = Instant.now().minus(ABANDONED_AFTER);
        for (FileInfo upload : incoming.list("")) {
            if (upload.modifiedAt().isBefore(limit)) {
                incoming.delete(upload.key());
            }
        }
    }
}
