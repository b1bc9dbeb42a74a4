/*
 * Preloaded into a member: makes its disk fail or stall on command, for files under one directory.
 *
 *   CHAOS_SHIM_PREFIX   directory whose files are meant
 *   CHAOS_SHIM_COMMAND  file that holds the command; while it is absent nothing happens
 *
 * Commands:  "sync fail ERRNO"   syncs (fsync, fdatasync, writes to O_DSYNC files) fail after
 *                                their bytes have reached the page cache
 *            "write fail ERRNO"  every write fails and writes nothing
 *            "write short 0"     every write of more than one byte writes half of it
 *            "sync sleep MS"     syncs take that much longer
 *            "read fail ERRNO"   every read fails
 *
 * And keeps and does, when it is told where:
 *
 *   CHAOS_SHIM_SYNCED   file to which each sync appends "size INODE SIZE": what a power cut leaves
 *                       of a file that only grows. Writes to O_DSYNC files count as a sync, and
 *                       append "write INODE AT LENGTH" before and "wrote INODE AT LENGTH" after it:
 *                       what began and did not end well may be in the page cache alone. Writing what
 *                       is there already changes nothing, so "write" is from the first new byte on
 *   CHAOS_SHIM_CLOCK    file of two signed numbers of 8 bytes each, in this machine's byte order:
 *                       the milliseconds by which the wall clock is wrong, and the millionths by
 *                       which all clocks run too fast; waiting for events keeps to that pace
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum what { NOTHING, SYNC_FAIL, SYNC_SLEEP, WRITE_FAIL, WRITE_SHORT, READ_FAIL };

static const char *prefix;
static const char *command;
static const char *synced;
struct clock_faults {
  int64_t error_ms;
  int64_t drift_millionths;
};

static const volatile struct clock_faults *clock_faults;

__attribute__((constructor)) static void begin(void) {
  prefix = getenv("CHAOS_SHIM_PREFIX");
  command = getenv("CHAOS_SHIM_COMMAND");
  synced = getenv("CHAOS_SHIM_SYNCED");
  const char *clock = getenv("CHAOS_SHIM_CLOCK");
  int fd = clock == nullptr ? -1 : open(clock, O_RDONLY | O_CLOEXEC);
  if (fd >= 0) {
    void *mapped = mmap(nullptr, sizeof(struct clock_faults), PROT_READ, MAP_SHARED, fd, 0);
    clock_faults = mapped == MAP_FAILED ? nullptr : mapped;
    close(fd);
  }
}

static enum what ordered(int *argument) {
  char text[64];
  char object[16];
  char verb[16];
  if (prefix == nullptr || command == nullptr || access(command, R_OK) != 0) {
    return NOTHING;
  }
  int fd = open(command, O_RDONLY | O_CLOEXEC);
  if (fd < 0) {
    return NOTHING;
  }
  ssize_t size = syscall(SYS_read, fd, text, sizeof text - 1);
  close(fd);
  if (size <= 0) {
    return NOTHING;
  }
  text[size] = 0;
  if (sscanf(text, "%15s %15s %d", object, verb, argument) != 3) {
    return NOTHING;
  }
  if (strcmp(object, "read") == 0) {
    return READ_FAIL;
  }
  int sync = strcmp(object, "sync") == 0;
  if (strcmp(verb, "fail") == 0) {
    return sync ? SYNC_FAIL : WRITE_FAIL;
  }
  return strcmp(verb, "sleep") == 0 ? SYNC_SLEEP : WRITE_SHORT;
}

static int is_meant(int fd) {
  char link[64];
  char path[PATH_MAX];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t size = readlink(link, path, sizeof path - 1);
  if (size <= 0) {
    return 0;
  }
  path[size] = 0;
  return strncmp(path, prefix, strlen(prefix)) == 0;
}

static int is_synchronous(int fd) {
  int flags = fcntl(fd, F_GETFL);
  return flags >= 0 && (flags & O_DSYNC) != 0;
}

static off_t size_of(int fd) {
  int saved = errno;
  struct stat status;
  off_t size = fstat(fd, &status) == 0 && S_ISREG(status.st_mode) ? status.st_size : -1;
  errno = saved;
  return size;
}

/* Appends "WHAT INODE NUMBERS" to the file of syncs; a negative length is left out. */
static void note(const char *what, int fd, off_t number, ssize_t length) {
  int saved = errno;
  struct stat status;
  char line[96];
  if (synced != nullptr && number >= 0 && is_meant(fd) && fstat(fd, &status) == 0) {
    int log = open(synced, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (log >= 0) {
      int end = snprintf(line, sizeof line, "%s %llu %lld", what, (unsigned long long)status.st_ino,
                         (long long)number);
      if (length >= 0) {
        end += snprintf(line + end, sizeof line - (size_t)end, " %lld", (long long)length);
      }
      line[end++] = '\n';
      syscall(SYS_write, log, line, (size_t)end);
      close(log);
    }
  }
  errno = saved;
}

/* Only after the sync has succeeded; `size` is from before it. */
static void note_synced(int fd, off_t size) { note("size", fd, size, -1); }

/* How many of the first bytes the file, which is open for writing alone, has there; null: none. */
static size_t same_bytes(int fd, const char *bytes, size_t size, off_t at) {
  if (bytes == nullptr) {
    return 0;
  }
  char link[64];
  char piece[4096];
  size_t seen = 0;
  int saved = errno;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  int file = open(link, O_RDONLY | O_CLOEXEC);
  while (file >= 0 && seen < size) {
    size_t wanted = size - seen < sizeof piece ? size - seen : sizeof piece;
    ssize_t got = syscall(SYS_pread64, file, piece, wanted, at + (off_t)seen);
    ssize_t same = 0;
    while (same < got && piece[same] == bytes[seen]) {
      same++;
      seen++;
    }
    if (same != (ssize_t)wanted) {
      break;
    }
  }
  if (file >= 0) {
    close(file);
  }
  errno = saved;
  return seen;
}

static size_t size_of_parts(const struct iovec *parts, int count) {
  size_t size = 0;
  for (int i = 0; i < count; i++) {
    size += parts[i].iov_len;
  }
  return size;
}

/* Where a write without a place of its own goes. */
static off_t place_of(int fd) {
  int saved = errno;
  off_t at = fcntl(fd, F_GETFL) & O_APPEND ? size_of(fd) : lseek(fd, 0, SEEK_CUR);
  errno = saved;
  return at;
}

static void sleep_ms(int ms) {
  struct timespec time = {ms / 1000, (long)(ms % 1000) * 1000000};
  nanosleep(&time, nullptr);
}

/* What to do with a write to `fd`. */
static enum what for_write(int fd, int *argument) {
  int saved = errno;
  enum what what = ordered(argument);
  if (what == READ_FAIL || (what != NOTHING && !is_meant(fd))) {
    what = NOTHING;
  }
  if ((what == SYNC_FAIL || what == SYNC_SLEEP) && !is_synchronous(fd)) {
    what = NOTHING;
  }
  errno = saved;
  return what;
}

#define AROUND_WRITE(AT, BYTES, SIZE, RETURN_SHORT, CALL)             \
  int argument = 0;                                                   \
  enum what what = for_write(fd, &argument);                          \
  if (what == WRITE_FAIL) {                                           \
    errno = argument;                                                 \
    return -1;                                                        \
  }                                                                   \
  if (what == WRITE_SHORT) {                                          \
    RETURN_SHORT;                                                     \
  }                                                                   \
  int is_noted = synced != nullptr && is_synchronous(fd);                \
  off_t place = is_noted ? (AT) : -1;                                 \
  size_t same = is_noted ? same_bytes(fd, BYTES, SIZE, place) : 0;    \
  if (is_noted && same < (SIZE)) {                                    \
    note("write", fd, place + (off_t)same, (ssize_t)((SIZE) - same)); \
  }                                                                   \
  if (what == SYNC_SLEEP) {                                           \
    sleep_ms(argument);                                               \
  }                                                                   \
  ssize_t written = CALL;                                             \
  if (what == SYNC_FAIL) {                                            \
    errno = argument;                                                 \
    return -1;                                                        \
  }                                                                   \
  if (is_noted && written >= 0) {                                     \
    note("wrote", fd, place, written);                                \
    note_synced(fd, size_of(fd));                                     \
  }                                                                   \
  return written

#define REAL(NAME) ((__typeof__(&NAME))dlsym(RTLD_NEXT, #NAME))

static size_t half(size_t size) { return size > 1 ? size / 2 : size; }

ssize_t write(int fd, const void *bytes, size_t size) {
  AROUND_WRITE(place_of(fd), bytes, size, return REAL(write)(fd, bytes, half(size)),
               REAL(write)(fd, bytes, size));
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t at) {
  AROUND_WRITE(at, bytes, size, return REAL(pwrite)(fd, bytes, half(size), at),
               REAL(pwrite)(fd, bytes, size, at));
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t at) {
  AROUND_WRITE(at, bytes, size, return REAL(pwrite64)(fd, bytes, half(size), at),
               REAL(pwrite64)(fd, bytes, size, at));
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  AROUND_WRITE(place_of(fd), nullptr, size_of_parts(parts, count),
               return REAL(write)(fd, parts[0].iov_base, half(parts[0].iov_len)),
               REAL(writev)(fd, parts, count));
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at) {
  AROUND_WRITE(at, nullptr, size_of_parts(parts, count),
               return REAL(pwrite)(fd, parts[0].iov_base, half(parts[0].iov_len), at),
               REAL(pwritev)(fd, parts, count, at));
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t at) {
  AROUND_WRITE(at, nullptr, size_of_parts(parts, count),
               return REAL(pwrite64)(fd, parts[0].iov_base, half(parts[0].iov_len), at),
               REAL(pwritev64)(fd, parts, count, at));
}

static int around_sync(int fd, int (*real)(int)) {
  int argument = 0;
  enum what what = ordered(&argument);
  if (what == READ_FAIL || (what != NOTHING && !is_meant(fd))) {
    what = NOTHING;
  }
  if (what == SYNC_SLEEP) {
    sleep_ms(argument);
  }
  if (what == SYNC_FAIL) {
    errno = argument;
    return -1;
  }
  off_t size = synced == nullptr ? -1 : size_of(fd);
  int result = real(fd);
  if (result == 0) {
    note_synced(fd, size);
  }
  return result;
}

int fsync(int fd) { return around_sync(fd, REAL(fsync)); }

int fdatasync(int fd) { return around_sync(fd, REAL(fdatasync)); }

static int refuses_read(int fd) {
  int argument = 0;
  int saved = errno;
  int refuses = ordered(&argument) == READ_FAIL && is_meant(fd);
  errno = refuses ? argument : saved;
  return refuses;
}

#define AROUND_READ(CALL) \
  if (refuses_read(fd)) { \
    return -1;            \
  }                       \
  return CALL

ssize_t read(int fd, void *bytes, size_t size) { AROUND_READ(REAL(read)(fd, bytes, size)); }

ssize_t pread(int fd, void *bytes, size_t size, off_t at) {
  AROUND_READ(REAL(pread)(fd, bytes, size, at));
}

ssize_t pread64(int fd, void *bytes, size_t size, off64_t at) {
  AROUND_READ(REAL(pread64)(fd, bytes, size, at));
}

ssize_t preadv(int fd, const struct iovec *parts, int count, off_t at) {
  AROUND_READ(REAL(preadv)(fd, parts, count, at));
}

ssize_t preadv64(int fd, const struct iovec *parts, int count, off64_t at) {
  AROUND_READ(REAL(preadv64)(fd, parts, count, at));
}

#define SECOND_NS 1000000000LL

static int real_time(clockid_t clock, struct timespec *time) {
  static int (*real)(clockid_t, struct timespec *);
  if (real == nullptr) {
    real = REAL(clock_gettime);
  }
  return real(clock, time);
}

static int64_t in_ns(const struct timespec *time) {
  return (int64_t)time->tv_sec * SECOND_NS + time->tv_nsec;
}

/* By how much clocks are ahead of true time, nanoseconds, since they began to drift. */
static int64_t drifted_ns(void) {
  static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  static int64_t millionths;
  static int64_t since_ns;
  static int64_t before_ns;
  struct timespec now;
  pthread_mutex_lock(&mutex);
  real_time(CLOCK_MONOTONIC, &now);
  int64_t now_ns = in_ns(&now);
  int64_t told = clock_faults->drift_millionths;
  int64_t ahead_ns = before_ns + (now_ns - since_ns) / 1000 * millionths / 1000;
  if (told != millionths) {
    before_ns = ahead_ns;
    since_ns = now_ns;
    millionths = told;
  }
  pthread_mutex_unlock(&mutex);
  return ahead_ns;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  int is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  int is_even = clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE ||
                clock == CLOCK_MONOTONIC_RAW || clock == CLOCK_BOOTTIME;
  if (clock_faults == nullptr || !(is_wall || is_even)) {
    return real_time(clock, time);
  }
  /* A coarse clock that stands still would go back beside one that drifts. */
  clockid_t asked = clock == CLOCK_MONOTONIC_COARSE ? CLOCK_MONOTONIC : clock;
  int64_t ahead_ns = drifted_ns();
  int result = real_time(asked, time);
  if (result == 0) {
    ahead_ns += is_wall ? clock_faults->error_ms * 1000000 : 0;
    int64_t ns = in_ns(time) + ahead_ns;
    time->tv_sec = ns / SECOND_NS;
    time->tv_nsec = ns % SECOND_NS;
  }
  return result;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
  (void)zone;
  struct timespec precise;
  int result = clock_gettime(CLOCK_REALTIME, &precise);
  time->tv_sec = precise.tv_sec;
  time->tv_usec = precise.tv_nsec / 1000;
  return result;
}

/* How long true time takes for what a drifting clock calls `ms`. */
static int true_ms(int ms) {
  if (clock_faults == nullptr || ms <= 0) {
    return ms;
  }
  int64_t pace = 1000000 + clock_faults->drift_millionths;
  return (int)((ms * 1000000LL + pace - 1) / pace);
}

int epoll_wait(int fd, struct epoll_event *events, int max, int ms) {
  return REAL(epoll_wait)(fd, events, max, true_ms(ms));
}

int epoll_pwait(int fd, struct epoll_event *events, int max, int ms, const sigset_t *signals) {
  return REAL(epoll_pwait)(fd, events, max, true_ms(ms), signals);
}
