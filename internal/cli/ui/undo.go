package ui

import (
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
)

// UndoText says whether a deletion can be undone, and for how long. It has no date, because a plan may be read long after its deletion.
func UndoText(u arm.Undo) string {
	if u.Seconds == 0 {
		return "cannot be undone: " + OneLine(u.Reason)
	}
	window, text := time.Duration(u.Seconds)*time.Second, ""
	if text = window.String(); window%(24*time.Hour) == 0 {
		text = Pluralize(int(window/(24*time.Hour)), "day")
	}
	text = "can be undone for " + text + " afterwards"
	if u.Running {
		text += "; until then it still runs and costs money"
	}
	return text
}

// FormatBytes formats a capacity as Kubernetes does, such as 1Gi or 1.5Ti.
func FormatBytes(n int64) string {
	size, units := float64(n), []string{"", "Ki", "Mi", "Gi", "Ti", "Pi"}
	for ; size >= 1024 && len(units) > 1; units = units[1:] {
		size /= 1024
	}
	return strings.TrimSuffix(strconv.FormatFloat(size, 'f', 1, 64), ".0") + units[0]
}
