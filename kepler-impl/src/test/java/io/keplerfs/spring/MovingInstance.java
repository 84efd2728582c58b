package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A process of {@link FileMoveIT}. It moves the column {@code content}, notes each file that it stores in the table {@code copies}, and ends with its input. */
final class MovingInstance {
    private MovingInstance() {}

    /** The arguments are the URL of the database, the label, and further properties. */
    public static void main(String[] arguments) {
        String url = arguments[0];
        String label = arguments[1];
        FileMove move = FileMove.of(
                        new SingleConnectionDataSource(url, /* suppressClose= */ true),
                        "files/pets/",
                        "pet.photo",
                        reader(new JdbcTemplate(new SingleConnectionDataSource(url, /* suppressClose= */ true)), label))
                .withColumns("LENGTH(content) AS file_size");
        Applications.plain()
                .withBean(DataSource.class, () -> new DriverManagerDataSource(url))
                .withBean(FileMove.class, () -> move)
                .withPropertyValues("kepler.label=" + label)
                .withPropertyValues(Arrays.copyOfRange(arguments, 2, arguments.length))
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    System.in.readAllBytes();
                    Runtime.getRuntime().halt(0);
                });
    }

    private static FileMove.Source reader(JdbcTemplate sql, String label) {
        return row ->
                new ByteArrayResource(Objects.requireNonNull(
                        sql.queryForObject("SELECT content FROM pet WHERE id = ?", byte[].class, row.get("id")))) {
                    /** A move asks for the name only when it stores the file. */
                    @Override
                    public String getFilename() {
                        sql.update("INSERT INTO copies (instance) VALUES (?)", label);
                        return "photo";
                    }
                };
    }
}
