package io.keplerfs.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;

/** Only NTFS has reparse points, so these tests make up their attributes. */
class ReparsePointsTest {
    private static BasicFileAttributes other(boolean directory, long size, long createdMillis) {
        BasicFileAttributes found = mock(BasicFileAttributes.class);
        when(found.isOther()).thenReturn(true);
        when(found.isDirectory()).thenReturn(directory);
        when(found.size()).thenReturn(size);
        when(found.creationTime()).thenReturn(FileTime.fromMillis(createdMillis));
        return found;
    }

    @Test
    void aDeduplicatedFileIsAFileButASocketOrADeviceIsNot() throws IOException {
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows());
                FileSystem unix = Jimfs.newFileSystem(Configuration.unix())) {
            assertThat(FileKinds.isFile(windows.getPath("report"), other(false, 5, 0)))
                    .isTrue();
            assertThat(FileKinds.isFile(Files.createFile(windows.getPath("empty")), other(false, 0, 0)))
                    .isTrue();
            assertThat(FileKinds.isFile(windows.getPath("socket"), other(false, 0, 0)))
                    .isFalse();
            assertThat(FileKinds.isFile(unix.getPath("disk"), other(false, 5, 0)))
                    .isFalse();
        }
    }

    @Test
    void aJunctionIsALinkButAFolderOfOneDriveIsNot() {
        BasicFileAttributes folder = other(true, 0, 1);
        BasicFileAttributes junction = other(true, 0, 2);

        assertThat(FileKinds.leadsElsewhere(folder, folder)).isFalse();
        assertThat(FileKinds.leadsElsewhere(junction, folder)).isTrue();
        assertThat(FileKinds.leadsElsewhere(junction, mock(BasicFileAttributes.class)))
                .isTrue();
    }
}
