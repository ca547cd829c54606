package store

import "strings"

// An entity tag has the form WRITE or WRITE.STATUS. A write draws a new first part.
// The progress and the end of its operation draw only a new second part. So the whole
// tag changes with everything that a reader can see, and its first part changes only
// when somebody writes the resource.

// SameWrite reports whether a resource was not written between two of its entity
// tags, though its status may have changed. It is the comparison for If-Match.
func SameWrite(a, b string) bool { return a != "" && b != "" && writePart(a) == writePart(b) }

// NextETag returns the entity tag that w gives to a row, from the stored tag and one
// that was never used.
func (w Write) NextETag(stored, unused string) string {
	if w.StatusOnly && stored != "" {
		return writePart(stored) + "." + unused
	}
	return unused
}

func writePart(etag string) string {
	write, _, _ := strings.Cut(etag, ".")
	return write
}
