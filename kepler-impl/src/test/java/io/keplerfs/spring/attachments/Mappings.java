package io.keplerfs.spring.attachments;

import io.keplerfs.spring.Attachment;
import jakarta.persistence.Access;
import jakarta.persistence.AccessType;
import jakarta.persistence.AttributeOverride;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.SecondaryTable;
import jakarta.persistence.Table;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.hibernate.annotations.Filter;
import org.hibernate.annotations.FilterDef;
import org.hibernate.annotations.SQLDelete;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.annotations.SoftDelete;
import org.hibernate.annotations.TenantId;
import org.hibernate.envers.Audited;
import org.hibernate.envers.NotAudited;

/** Has each kind of mapping from which a query can be derived. A new entity has a key in each attachment, which begins with its kind. */
final class Mappings {
    static final String FOLDER = "files/docs/";

    private static final AtomicInteger ids = new AtomicInteger();

    private Mappings() {}

    private static String key(String kind) {
        return "docs/" + kind + "/" + UUID.randomUUID();
    }

    @MappedSuperclass
    static class Row {
        @Id
        int id = ids.incrementAndGet();
    }

    @MappedSuperclass
    static class Illustrated extends Row {
        @Attachment(FOLDER)
        String coverImage = key("superclass");
    }

    @Embeddable
    static class Picture {
        @Attachment(FOLDER)
        String fileKey = key("embedded");
    }

    @Embeddable
    static class Gallery {
        @Embedded
        @AttributeOverride(name = "fileKey", column = @Column(name = "nested_key"))
        Picture poster = new Picture();

        @Attachment(FOLDER)
        @ElementCollection
        List<String> slides = new ArrayList<>(List.of(key("collection-in-embeddable")));
    }

    @Embeddable
    record Scan(@Attachment(FOLDER) String scanKey) implements Serializable {}

    @Embeddable
    static class Medium {
        String title = "title";
    }

    @Embeddable
    static class Video extends Medium {
        @Attachment(FOLDER)
        String clip = key("embeddable-subclass");
    }

    @Entity(name = "Pet")
    @SecondaryTable(name = "pet_details")
    static class Pet extends Illustrated {
        @Attachment(FOLDER)
        String photo = key("plain");

        @Attachment(FOLDER)
        @Column(table = "pet_details")
        String passport = key("secondary-table");

        @Attachment(FOLDER)
        @ElementCollection
        List<String> papers = new ArrayList<>(List.of(key("collection"), key("collection")));

        @Attachment(FOLDER)
        @ElementCollection
        Map<String, String> captions = new HashMap<>(Map.of(key("map-key"), key("map-value")));

        @ElementCollection
        List<Picture> album = new ArrayList<>(List.of(new Picture()));

        @Embedded
        Picture front = new Picture();

        @Embedded
        @AttributeOverride(name = "fileKey", column = @Column(name = "back_key"))
        Picture back = new Picture();

        @Embedded
        Gallery gallery = new Gallery();

        @Embedded
        Scan scan = new Scan(key("record"));

        @Embedded
        Medium medium = new Video();

        String note = key("not-annotated");
    }

    @Entity(name = "Quoted")
    @Table(schema = "archive", name = "`Order`")
    @AttributeOverride(name = "coverImage", column = @Column(name = "`limit`"))
    static class Quoted extends Illustrated {}

    @Entity(name = "Property")
    @Access(AccessType.PROPERTY)
    static class Property {
        private int number = ids.incrementAndGet();
        private String value = key("getter");

        @Id
        int getId() {
            return number;
        }

        void setId(int id) {
            number = id;
        }

        @Attachment(FOLDER)
        String getLogo() {
            return value;
        }

        void setLogo(String logo) {
            value = logo;
        }
    }

    @Entity(name = "KeyAsId")
    static class KeyAsId {
        @Id
        @Attachment(FOLDER)
        String fileKey = key("id");
    }

    @Entity(name = "KeyInId")
    static class KeyInId {
        @EmbeddedId
        Scan id = new Scan(key("embedded-id"));
    }

    @Entity(name = "SingleRoot")
    static class SingleRoot extends Illustrated {}

    @Entity(name = "SingleLeaf")
    static class SingleLeaf extends SingleRoot {
        @Attachment(FOLDER)
        String leaf = key("single-table");
    }

    @Entity(name = "JoinedRoot")
    @Inheritance(strategy = InheritanceType.JOINED)
    abstract static class JoinedRoot extends Illustrated {}

    @Entity(name = "JoinedLeaf")
    static class JoinedLeaf extends JoinedRoot {
        @Attachment(FOLDER)
        String leaf = key("joined");
    }

    @Entity(name = "UnionRoot")
    @Inheritance(strategy = InheritanceType.TABLE_PER_CLASS)
    abstract static class UnionRoot extends Illustrated {
        @Embedded
        Picture picture = new Picture();

        @Attachment(FOLDER)
        @ElementCollection
        @CollectionTable(name = "union_sheets")
        List<String> sheets = new ArrayList<>(List.of(key("collection")));
    }

    @Entity(name = "UnionMiddle")
    static class UnionMiddle extends UnionRoot {
        @Attachment(FOLDER)
        String middle = key("table-per-class");
    }

    @Entity(name = "UnionLeaf")
    static class UnionLeaf extends UnionMiddle {}

    @Entity(name = "PartlyAudited")
    @Audited
    static class PartlyAudited {
        @Id
        int id = ids.incrementAndGet();

        @Attachment(FOLDER)
        @NotAudited
        String fileKey = key("not-audited");
    }

    /** Hibernate hides the rows of its subclasses. */
    @MappedSuperclass
    static class Hidden extends Row {
        @Attachment(FOLDER)
        String fileKey = key("hidden");
    }

    @Entity(name = "SoftDeleted")
    @SoftDelete
    static class SoftDeleted extends Hidden {}

    @Entity(name = "Restricted")
    @SQLDelete(sql = "UPDATE restricted SET gone = 1 WHERE id = ?")
    @SQLRestriction("gone = 0")
    static class Restricted extends Hidden {
        int gone;
    }

    @Entity(name = "Filtered")
    @FilterDef(name = "published", defaultCondition = "draft = 0", autoEnabled = true)
    @Filter(name = "published")
    static class Filtered extends Hidden {
        int draft = 1;
    }

    @Entity(name = "OfTenant")
    static class OfTenant extends Hidden {
        @TenantId
        String tenant = "a";
    }
}
