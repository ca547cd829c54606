package store

import "strings"

// An entity tag has the form WRITE or WRITE.STATUS. A write generates a new first part. The progress and
// completion of its operation generate only a new second part. The whole tag therefore changes with every
// visible change, and the first part changes only when the resource is written.

// SameWrite reports whether a resource was not written between two of its entity
// tags, though its status may have changed. It is the comparison for If-Match.
func SameWrite(a, b string) bool { return a != "" && b != "" && writePart(a) == writePart(b) }

// NextETag returns the entity tag of the row after w, given the stored tag and a newly generated one.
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
