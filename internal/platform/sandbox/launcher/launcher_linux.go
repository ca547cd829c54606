package launcher

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Executable returns a path of the running program that remains valid when its file is replaced.
func Executable() string { return "/proc/self/exe" }

// restrict confines the calling thread and the processes that it starts.
func restrict(r Request) error {
	err := errors.Join(
		unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), // The launcher becomes the parent of orphans.
		unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0),        // The command cannot trace the launcher.
		unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0),
	)
	if err != nil {
		return fmt.Errorf("prctl: %w", err)
	}
	if r.User != 0 {
		if err := makeReachable(slices.Concat(r.Read, r.Write), r.User); err != nil {
			return err
		}
	}
	return landlock(r)
}

const (
	readAccess = unix.LANDLOCK_ACCESS_FS_EXECUTE | unix.LANDLOCK_ACCESS_FS_READ_FILE | unix.LANDLOCK_ACCESS_FS_READ_DIR
	// fileAccess holds the rights that a rule can grant on something other than a directory.
	fileAccess = unix.LANDLOCK_ACCESS_FS_EXECUTE | unix.LANDLOCK_ACCESS_FS_READ_FILE | unix.LANDLOCK_ACCESS_FS_WRITE_FILE |
		unix.LANDLOCK_ACCESS_FS_TRUNCATE
	// version2Access holds all rights of Landlock's version 2, the first that lets a file move between directories.
	version2Access = unix.LANDLOCK_ACCESS_FS_REFER<<1 - 1
)

// Check returns an error if this system cannot enforce Read and Write of a [Request].
func Check() error {
	_, err := landlockVersion()
	return err
}

func landlockVersion() (uintptr, error) {
	version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	if errno != 0 || version < 2 {
		return 0, errUnsupported
	}
	return version, nil
}

func landlock(r Request) error {
	version, err := landlockVersion()
	if err != nil {
		return err
	}
	handled := unix.LandlockRulesetAttr{Handled_access_fs: version2Access}
	if version >= 3 {
		handled.Handled_access_fs |= unix.LANDLOCK_ACCESS_FS_TRUNCATE
	}
	if version >= 6 {
		handled.Scoped = unix.LANDLOCK_SCOPE_SIGNAL | unix.LANDLOCK_SCOPE_ABSTRACT_UNIX_SOCKET
	}
	ruleset, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&handled)), unsafe.Sizeof(handled), 0)
	if errno != 0 {
		return fmt.Errorf("create a Landlock ruleset: %w", errno)
	}
	defer unix.Close(int(ruleset))
	for access, names := range map[uint64][]string{readAccess: r.Read, handled.Handled_access_fs: r.Write} {
		for _, name := range names {
			if err := allow(ruleset, name, access); err != nil {
				return fmt.Errorf("allow access to %s: %w", name, err)
			}
		}
	}
	if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, ruleset, 0, 0); errno != 0 {
		return fmt.Errorf("enforce the Landlock ruleset: %w", errno)
	}
	return nil
}

func allow(ruleset uintptr, name string, access uint64) error {
	fd, err := unix.Open(name, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	if !isDirectory(fd) {
		access &= fileAccess
	}
	rule := unix.LandlockPathBeneathAttr{Allowed_access: access, Parent_fd: int32(fd)}
	_, _, errno := unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, ruleset, unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&rule)), 0, 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}

func isDirectory(fd int) bool {
	var stat unix.Stat_t
	return unix.Fstat(fd, &stat) == nil && stat.Mode&unix.S_IFMT == unix.S_IFDIR
}

// makeReachable lets a user reach paths below a directory that it cannot enter, such as /root. In a new mount
// namespace, it covers that directory with one that contains only those paths.
func makeReachable(names []string, user int) error {
	names = slices.DeleteFunc(names, func(name string) bool { return closedParent(name, user) == "" })
	if len(names) == 0 {
		return nil
	}
	if unix.Unshare(unix.CLONE_NEWNS) != nil || unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "") != nil {
		return fmt.Errorf("user %d cannot reach %s: run chmod o+x %s", user, names[0], closedParent(names[0], user))
	}
	unix.Umask(0o022)
	slices.Sort(names) // A directory must be mounted before its contents.
	sources := make([]int, len(names))
	for i, name := range names {
		var err error
		if sources[i], err = unix.Open(name, unix.O_PATH|unix.O_CLOEXEC, 0); err != nil {
			return fmt.Errorf("open %s: %w", name, err)
		}
	}
	for i, name := range names {
		if err := bind(sources[i], name, user); err != nil {
			return fmt.Errorf("mount %s for user %d: %w", name, user, err)
		}
	}
	return nil
}

func bind(source int, name string, user int) error {
	if parent := closedParent(name, user); parent != "" {
		if err := unix.Mount("tmpfs", parent, "tmpfs", 0, "mode=755"); err != nil {
			return err
		}
	}
	if _, err := os.Lstat(name); err == nil {
		return nil // It is inside a directory that is mounted already.
	}
	err := os.MkdirAll(path.Dir(name), 0o755)
	if err != nil {
		return err
	}
	if isDirectory(source) {
		err = os.Mkdir(name, 0o755)
	} else {
		err = unix.Mknod(name, unix.S_IFREG, 0)
	}
	if err != nil {
		return err
	}
	return unix.Mount("/proc/self/fd/"+strconv.Itoa(source), name, "", unix.MS_BIND|unix.MS_REC, "")
}

// closedParent returns the highest directory above name that the user cannot enter, or an empty string.
func closedParent(name string, user int) (closed string) {
	for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
		var stat unix.Stat_t
		if unix.Stat(dir, &stat) == nil && stat.Mode&unix.S_IXOTH == 0 && int(stat.Uid) != user {
			closed = dir
		}
	}
	return closed
}

// killOrphans kills the launcher's children until it has none. The children of each become the launcher's in turn.
func killOrphans() {
	self := strconv.Itoa(os.Getpid())
	for {
		if _, err := unix.Wait4(-1, nil, unix.WNOHANG|unix.WALL, nil); err == unix.ECHILD {
			return
		}
		entries, _ := os.ReadDir("/proc")
		for _, entry := range entries {
			pid, err := strconv.Atoi(entry.Name())
			if err != nil || parentOf(entry.Name()) != self {
				continue
			}
			if unix.Kill(pid, unix.SIGKILL) == unix.EPERM {
				return
			}
			_, _ = unix.Wait4(pid, nil, unix.WALL, nil) // The next round finds the child again if this is interrupted.
		}
	}
}

// parentOf returns the id of a process's parent, or an empty string if the process has ended.
func parentOf(pid string) string {
	status, _ := os.ReadFile("/proc/" + pid + "/status")
	_, rest, _ := strings.Cut(string(status), "\nPPid:\t")
	parent, _, _ := strings.Cut(rest, "\n")
	return parent
}
