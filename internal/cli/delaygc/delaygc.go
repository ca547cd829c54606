// Package delaygc postpones a program's first garbage collection until its heap has grown to 32 MiB. Import it for
// its side effect. It does nothing if GOGC is set.
//
// The libraries of the command line allocate enough during initialization to start a collection, which costs a short
// command about a fifth of its CPU time. This package imports little, so it is initialized before most of them.
package delaygc

import (
	"os"
	"runtime"
	"runtime/debug"
)

// initialPercent scales the heap size of the first collection, which is 4 MiB at 100 percent.
const initialPercent = 800

func init() {
	if os.Getenv("GOGC") != "" {
		return
	}
	// The new object is unreachable at once, so the first collection restores the default.
	runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, debug.SetGCPercent(initialPercent))
}
