package sqlite_test

import (
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/sqlite/lib"
)

// diskOp is an operation that SQLite is about to perform on a file.
type diskOp struct {
	kind string // kind is "write", "sync" or "truncate".
	path string
	// writeHalf performs the first half of a write.
	writeHalf func()
}

// disk intercepts SQLite's file I/O. Every operation on a file in a watched directory is first passed to that
// directory's hook. If the hook returns a code other than SQLITE_OK, the operation is skipped and SQLite
// receives that code.
//
// SQLite accesses files through tables of C functions. The tests copy these tables and replace three entries,
// so all other I/O is unchanged.
var disk struct {
	install sync.Once
	mu      sync.Mutex
	hooks   map[string]func(diskOp) int32 // hooks is keyed by directory.
	paths   map[uintptr]string            // paths is keyed by open file.
	methods map[uintptr]uintptr           // methods maps original tables to their copies.
	pinned  []any                         // pinned keeps the functions in C tables alive.
}

type (
	openFunc     = func(tls *libc.TLS, vfs, name, file uintptr, flags int32, out uintptr) int32
	writeFunc    = func(tls *libc.TLS, file, from uintptr, n int32, offset int64) int32
	truncateFunc = func(tls *libc.TLS, file uintptr, size int64) int32
	syncFunc     = func(tls *libc.TLS, file uintptr, flags int32) int32
)

// watchDisk installs a hook for the files in dir until the test ends. In a child process, t may be nil.
func watchDisk(t *testing.T, dir string, hook func(diskOp) int32) {
	disk.install.Do(installDisk)
	disk.mu.Lock()
	defer disk.mu.Unlock()
	disk.hooks[dir] = hook
	if t != nil {
		t.Cleanup(func() {
			disk.mu.Lock()
			defer disk.mu.Unlock()
			delete(disk.hooks, dir)
		})
	}
}

func installDisk() {
	disk.hooks, disk.paths = map[string]func(diskOp) int32{}, map[uintptr]string{}
	disk.methods = map[uintptr]uintptr{}
	tls := libc.NewTLS()
	defer tls.Close()
	if rc := lib.Xsqlite3_initialize(tls); rc != lib.SQLITE_OK {
		panic("sqlite3_initialize")
	}
	vfs := cStruct[lib.Tsqlite3_vfs](lib.Xsqlite3_vfs_find(tls, 0))
	system := goFunc[openFunc](vfs.FxOpen)
	vfs.FxOpen = cFunc(func(tls *libc.TLS, vfs, name, file uintptr, flags int32, out uintptr) int32 {
		rc := system(tls, vfs, name, file, flags, out)
		if rc == lib.SQLITE_OK && name != 0 {
			wrapFile(tls, file, libc.GoString(name))
		}
		return rc
	})
}

// wrapFile installs the intercepting methods on a file if its directory is watched.
func wrapFile(tls *libc.TLS, file uintptr, path string) {
	disk.mu.Lock()
	defer disk.mu.Unlock()
	if disk.hooks[filepath.Dir(path)] == nil {
		return
	}
	disk.paths[file] = path
	f := cStruct[lib.Tsqlite3_file](file)
	table := disk.methods[f.FpMethods]
	if table == 0 {
		system := cStruct[lib.Tsqlite3_io_methods](f.FpMethods)
		// SQLite expects the table in C memory. It is in use until the process exits.
		table = libc.Xmalloc(tls, libc.Tsize_t(unsafe.Sizeof(*system)))
		patched := cStruct[lib.Tsqlite3_io_methods](table)
		*patched = *system
		patched.FxWrite = cFunc(func(tls *libc.TLS, file, from uintptr, n int32, offset int64) int32 {
			write := goFunc[writeFunc](system.FxWrite)
			if rc := runHook(file, "write", func() { write(tls, file, from, n/2, offset) }); rc != lib.SQLITE_OK {
				return rc
			}
			return write(tls, file, from, n, offset)
		})
		patched.FxTruncate = cFunc(func(tls *libc.TLS, file uintptr, size int64) int32 {
			if rc := runHook(file, "truncate", func() {}); rc != lib.SQLITE_OK {
				return rc
			}
			return goFunc[truncateFunc](system.FxTruncate)(tls, file, size)
		})
		patched.FxSync = cFunc(func(tls *libc.TLS, file uintptr, flags int32) int32 {
			if rc := runHook(file, "sync", func() {}); rc != lib.SQLITE_OK {
				return rc
			}
			return goFunc[syncFunc](system.FxSync)(tls, file, flags)
		})
		disk.methods[f.FpMethods] = table
	}
	f.FpMethods = table
}

// runHook calls the hook for a file, if there is one.
func runHook(file uintptr, kind string, half func()) int32 {
	disk.mu.Lock()
	path := disk.paths[file]
	hook := disk.hooks[filepath.Dir(path)]
	disk.mu.Unlock()
	if hook == nil || strings.HasSuffix(path, "-shm") {
		return lib.SQLITE_OK
	}
	return hook(diskOp{kind: kind, path: path, writeHalf: half})
}

// cStruct returns the C structure at an address.
func cStruct[T any](p uintptr) *T { return *(**T)(unsafe.Pointer(&p)) }

// goFunc converts a pointer from a C table to a function.
func goFunc[F any](p uintptr) F {
	s := struct{ p uintptr }{p}
	return *(*F)(unsafe.Pointer(&s))
}

// cFunc converts a function to a pointer for a C table. The function is never freed.
func cFunc[F any](f F) uintptr {
	disk.pinned = append(disk.pinned, f)
	return *(*uintptr)(unsafe.Pointer(&f))
}
