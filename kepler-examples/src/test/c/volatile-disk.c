/*
 * A FUSE file system that forgets in a power cut what was not synced. VolatileDisk.java drives it.
 *
 *   volatile-disk IMAGE MOUNTPOINT     serves a copy of the directory IMAGE from memory
 *
 * An fsync of a file makes its bytes and its size durable, but not its name. An fsync of a directory makes the names in it
 * durable. A rename is atomic. O_DIRECT makes nothing durable.
 *
 * Each change is a step with a text such as "write /a/meta.db" or "fsyncdir /a/chunks". Commands come on standard input:
 *
 *   cut N PATTERN      cuts the power just before the N-th step that matches, or now if N is 0. Then every step fails
 *   resume             takes the cut back and loses nothing, as if only the processes had died
 *   ignore 0 PATTERN   turns the syncs that match into nothing
 *   save SEED IMAGE    writes what survives to a new directory. Unless SEED is 0, a random part of the rest survives too
 *   status             does nothing
 *
 * Each is answered with the number of matching steps so far, and the step at which the power was cut.
 */
#define _GNU_SOURCE
#define FUSE_USE_VERSION 31
#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <fnmatch.h>
#include <fuse3/fuse_lowlevel.h>
#include <limits.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

enum { MAX_INODES = 200000, PAGE = 4096, CACHE_SECONDS = 3600, NOWHERE = 0 };

/* The disk claims to be small and empty. A node then keeps its log segments small, and cleans them within seconds. */
enum { CLAIMED_BYTES = 64 << 20 };

struct bytes { char *at; size_t size; };
struct place { fuse_ino_t parent; const char *name; };

static struct inode {
    mode_t mode;
    struct timespec modified;
    struct bytes content, synced_content;
    size_t clean_bytes; /* so many bytes at the start have not changed since the last sync */
    struct place place, synced_place;
} inodes[MAX_INODES];

static fuse_ino_t inode_end = FUSE_ROOT_ID;
static char cut_pattern[PATH_MAX], ignored_pattern[PATH_MAX], cut_step[PATH_MAX];
static long cut_at, matches;

static void resize(struct bytes *bytes, size_t size) {
    if (!(bytes->at = realloc(bytes->at, size + 1))) err(1, "realloc");
    if (size > bytes->size) memset(bytes->at + bytes->size, 0, size - bytes->size);
    bytes->size = size;
}

static fuse_ino_t add(fuse_ino_t parent, const char *name, mode_t mode) {
    if (inode_end == MAX_INODES) errx(1, "too many files");
    inodes[inode_end] = (struct inode) {.mode = mode, .modified = {time(NULL), 0}, .place = {parent, strdup(name)}};
    return inode_end++;
}

/* Finds a child by its name, or any child if the name is NULL. */
static fuse_ino_t find(fuse_ino_t parent, const char *name) {
    for (fuse_ino_t i = FUSE_ROOT_ID; i < inode_end; i++) {
        if (inodes[i].place.parent == parent && (!name || !strcmp(inodes[i].place.name, name))) return i;
    }
    return NOWHERE;
}

static void sync_content(struct inode *file) {
    size_t clean = file->clean_bytes;
    resize(&file->synced_content, file->content.size);
    if (clean < file->content.size) memcpy(file->synced_content.at + clean, file->content.at + clean, file->content.size - clean);
    file->clean_bytes = file->content.size;
}

/* Steps */

static char *append_path(char *end, struct place place) {
    if (place.parent == NOWHERE) return end;
    end = append_path(end, inodes[place.parent].place);
    return end + sprintf(end, "/%s", place.name);
}

/* Returns false if the step must not happen. The request is then answered. */
static bool step(fuse_req_t request, const char *verb, struct place place) {
    char text[PATH_MAX];
    append_path(text + sprintf(text, "%s ", verb), place);
    if (!*cut_step && !fnmatch(cut_pattern, text, FNM_EXTMATCH) && ++matches == cut_at) strcpy(cut_step, text);
    if (!*cut_step && fnmatch(ignored_pattern, text, FNM_EXTMATCH)) return true;
    fuse_reply_err(request, *cut_step ? EIO : 0);
    return false;
}

/* Requests of the kernel. It has already checked that names exist, or do not. */

static struct fuse_entry_param entry(fuse_ino_t i) {
    struct stat attributes = {
        .st_ino = i, .st_mode = inodes[i].mode, .st_uid = getuid(), .st_gid = getgid(), .st_mtim = inodes[i].modified,
        .st_nlink = i == FUSE_ROOT_ID || inodes[i].place.parent != NOWHERE, .st_size = inodes[i].content.size};
    return (struct fuse_entry_param) {.ino = i, .attr = attributes, .attr_timeout = CACHE_SECONDS, .entry_timeout = CACHE_SECONDS};
}

static void on_init(void *unused, struct fuse_conn_info *connection) {
    connection->want &= ~FUSE_CAP_ATOMIC_O_TRUNC; /* so that O_TRUNC reaches on_setattr */
}

static void on_lookup(fuse_req_t request, fuse_ino_t parent, const char *name) {
    struct fuse_entry_param found = entry(find(parent, name));
    fuse_reply_entry(request, &found);
}

static void on_getattr(fuse_req_t request, fuse_ino_t i, struct fuse_file_info *unused) {
    struct stat attributes = entry(i).attr;
    fuse_reply_attr(request, &attributes, CACHE_SECONDS);
}

static void on_setattr(fuse_req_t request, fuse_ino_t i, struct stat *wanted, int fields, struct fuse_file_info *unused) {
    struct inode *file = &inodes[i];
    if (fields & FUSE_SET_ATTR_SIZE) {
        if (!step(request, "truncate", file->place)) return;
        resize(&file->content, wanted->st_size);
        file->clean_bytes = MIN(file->clean_bytes, file->content.size);
    }
    if (fields & FUSE_SET_ATTR_MODE) file->mode = wanted->st_mode;
    if (fields & FUSE_SET_ATTR_MTIME) file->modified = wanted->st_mtim;
    on_getattr(request, i, NULL);
}

static void on_mknod(fuse_req_t request, fuse_ino_t parent, const char *name, mode_t mode, dev_t unused) {
    if (!step(request, "create", (struct place) {parent, name})) return;
    struct fuse_entry_param created = entry(add(parent, name, mode));
    fuse_reply_entry(request, &created);
}

static void on_mkdir(fuse_req_t request, fuse_ino_t parent, const char *name, mode_t mode) {
    on_mknod(request, parent, name, S_IFDIR | mode, 0);
}

static bool has_children(fuse_ino_t i) {
    return i != NOWHERE && find(i, NULL) != NOWHERE;
}

static void on_remove(fuse_req_t request, fuse_ino_t parent, const char *name) {
    fuse_ino_t i = find(parent, name);
    if (has_children(i)) {
        fuse_reply_err(request, ENOTEMPTY);
    } else if (step(request, "remove", inodes[i].place)) {
        inodes[i].place.parent = NOWHERE;
        fuse_reply_err(request, 0);
    }
}

static void on_rename(fuse_req_t request, fuse_ino_t parent, const char *name, fuse_ino_t new_parent, const char *new_name, unsigned flags) {
    fuse_ino_t replaced = find(new_parent, new_name);
    if (flags || has_children(replaced)) {
        fuse_reply_err(request, flags ? EINVAL : ENOTEMPTY);
    } else if (step(request, "rename", (struct place) {new_parent, new_name})) {
        inodes[replaced].place.parent = NOWHERE;
        inodes[find(parent, name)].place = (struct place) {new_parent, strdup(new_name)};
        fuse_reply_err(request, 0);
    }
}

static void on_read(fuse_req_t request, fuse_ino_t i, size_t size, off_t offset, struct fuse_file_info *unused) {
    struct bytes content = inodes[i].content;
    size_t start = MIN((size_t) offset, content.size);
    fuse_reply_buf(request, content.at + start, MIN(size, content.size - start));
}

static void on_write(fuse_req_t request, fuse_ino_t i, const char *bytes, size_t size, off_t offset, struct fuse_file_info *unused) {
    struct inode *file = &inodes[i];
    if (!step(request, "write", file->place)) return;
    resize(&file->content, MAX(file->content.size, offset + size));
    memcpy(file->content.at + offset, bytes, size);
    file->clean_bytes = MIN(file->clean_bytes, (size_t) offset);
    file->modified.tv_sec = time(NULL);
    fuse_reply_write(request, size);
}

static void on_fsync(fuse_req_t request, fuse_ino_t i, int only_data, struct fuse_file_info *unused) {
    if (!step(request, "fsync", inodes[i].place)) return;
    sync_content(&inodes[i]);
    fuse_reply_err(request, 0);
}

static void on_fsyncdir(fuse_req_t request, fuse_ino_t directory, int only_data, struct fuse_file_info *unused) {
    if (!step(request, "fsyncdir", inodes[directory].place)) return;
    for (struct inode *each = inodes; each < inodes + inode_end; each++) {
        if (each->place.parent == directory || each->synced_place.parent == directory) each->synced_place = each->place;
    }
    fuse_reply_err(request, 0);
}

static void on_readdir(fuse_req_t request, fuse_ino_t directory, size_t size, off_t after, struct fuse_file_info *unused) {
    char page[PAGE];
    size_t used = 0, room = MIN(size, sizeof page);
    for (fuse_ino_t i = after + 1; i < inode_end; i++) {
        if (inodes[i].place.parent != directory) continue;
        struct stat attributes = entry(i).attr;
        size_t needed = fuse_add_direntry(request, page + used, room - used, inodes[i].place.name, &attributes, i);
        if (used + needed > room) break;
        used += needed;
    }
    fuse_reply_buf(request, page, used);
}

static void on_statfs(fuse_req_t request, fuse_ino_t unused) {
    fsblkcnt_t pages = CLAIMED_BYTES / PAGE;
    fuse_reply_statfs(request, &(struct statvfs) {
        .f_bsize = PAGE, .f_frsize = PAGE, .f_blocks = pages, .f_bfree = pages, .f_bavail = pages, .f_namemax = NAME_MAX});
}

/* Images. Both functions take the name of a file in the working directory. */

static void load(fuse_ino_t parent, const char *name) {
    struct stat attributes;
    if (stat(name, &attributes)) err(1, "%s", name);
    fuse_ino_t i = add(parent, name, attributes.st_mode);
    inodes[i].modified = attributes.st_mtim;
    inodes[i].synced_place = inodes[i].place;
    if (S_ISDIR(attributes.st_mode)) {
        DIR *directory = opendir(name);
        if (!directory || chdir(name)) err(1, "%s", name);
        for (struct dirent *child; (child = readdir(directory));) {
            if (strcmp(child->d_name, ".") && strcmp(child->d_name, "..")) load(i, child->d_name);
        }
        if (closedir(directory) || chdir("..")) err(1, "%s", name);
    } else {
        resize(&inodes[i].content, attributes.st_size);
        int in = open(name, O_RDONLY);
        if (read(in, inodes[i].content.at, attributes.st_size) != attributes.st_size || close(in)) err(1, "%s", name);
        sync_content(&inodes[i]);
    }
}

static void save(struct inode *file, const char *name) {
    if (S_ISDIR(file->mode)) {
        if ((mkdir(name, file->mode) && errno != EEXIST) || chdir(name)) err(1, "%s", name);
        for (struct inode *child = inodes; child < inodes + inode_end; child++) {
            if (&inodes[child->synced_place.parent] == file) save(child, child->synced_place.name);
        }
        if (chdir("..")) err(1, "%s", name);
    } else {
        int out = creat(name, file->mode);
        ssize_t size = file->synced_content.size;
        struct timespec times[] = {file->modified, file->modified};
        if (write(out, file->synced_content.at, size) != size || futimens(out, times) || close(out)) err(1, "%s", name);
    }
}

/* A kernel writes back unasked and in any order. Here some sizes and pages survive, and all changes of names or none. */
static void write_back_at_random(long seed) {
    srandom(seed);
    bool names = random() % 2;
    for (struct inode *file = inodes; file < inodes + inode_end; file++) {
        if (names) file->synced_place = file->place;
        if (random() % 4) resize(&file->synced_content, file->content.size);
        size_t end = MIN(file->content.size, file->synced_content.size);
        for (size_t at = 0; at < end; at += PAGE) {
            if (random() % 2) memcpy(file->synced_content.at + at, file->content.at + at, MIN(PAGE, end - at));
        }
    }
}

/* Returns false at the end of the input. */
static bool obey_command(void) {
    char line[PATH_MAX], verb[PATH_MAX] = "", text[PATH_MAX] = "";
    long number = 0;
    if (!fgets(line, sizeof line, stdin)) return false;
    sscanf(line, "%s %ld %[^\n]", verb, &number, text);
    if (!strcmp(verb, "cut")) {
        strcpy(cut_pattern, text);
        cut_at = number;
        matches = 0;
        if (number == 0 && !*cut_step) strcpy(cut_step, "any step");
    } else if (!strcmp(verb, "resume")) {
        *cut_step = 0;
    } else if (!strcmp(verb, "ignore")) {
        strcpy(ignored_pattern, text);
    } else if (!strcmp(verb, "save")) {
        if (number) write_back_at_random(number);
        save(&inodes[FUSE_ROOT_ID], text);
    }
    dprintf(STDOUT_FILENO, "%ld %s\n", matches, cut_step);
    return true;
}

int main(int count, char **arguments) {
    static const struct fuse_lowlevel_ops operations = {
        .init = on_init, .lookup = on_lookup, .getattr = on_getattr, .setattr = on_setattr, .mknod = on_mknod, .mkdir = on_mkdir,
        .unlink = on_remove, .rmdir = on_remove, .rename = on_rename, .read = on_read, .write = on_write, .fsync = on_fsync,
        .fsyncdir = on_fsyncdir, .readdir = on_readdir, .statfs = on_statfs};
    if (count != 3) errx(2, "usage: volatile-disk IMAGE MOUNTPOINT, both absolute");
    load(NOWHERE, arguments[1]);
    struct fuse_args options = FUSE_ARGS_INIT(1, arguments);
    struct fuse_session *session = fuse_session_new(&options, &operations, sizeof operations, NULL);
    if (!session || fuse_set_signal_handlers(session) || fuse_session_mount(session, arguments[2])) return 1;
    /* The request of a killed process can vanish between poll and read. */
    fcntl(fuse_session_fd(session), F_SETFL, O_NONBLOCK);
    struct pollfd inputs[] = {{STDIN_FILENO, POLLIN, 0}, {fuse_session_fd(session), POLLIN, 0}};
    struct fuse_buf request = {0};
    while (!fuse_session_exited(session) && poll(inputs, 2, -1) > 0 && (!inputs[0].revents || obey_command())) {
        if (inputs[1].revents && fuse_session_receive_buf(session, &request) > 0) fuse_session_process_buf(session, &request);
    }
    fuse_session_unmount(session);
    return 0;
}
