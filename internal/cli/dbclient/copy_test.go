package dbclient

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
)

// scripted is a shell that answers each step with a text, and records its input.
type scripted struct {
	answers  map[string]string
	lost     string // the step whose connection breaks without an error
	received strings.Builder
}

func (s *scripted) Exec(_ context.Context, command []string, in io.Reader, out, problems io.Writer) error {
	if in != nil {
		_, _ = io.Copy(&s.received, in)
	}
	step := strings.Fields(command[len(command)-1])[2]
	fmt.Fprint(out, s.answers[step])
	fmt.Fprint(problems, "note: It knows ")
	fmt.Fprintln(problems, "secret-of-old.")
	if step == s.lost {
		fmt.Fprintln(problems, "the password was secret-of-old")
	} else {
		fmt.Fprintln(problems, finished)
	}
	return nil
}

func TestOutcomesOfACopy(t *testing.T) {
	const data, rows = "object a\n", "table 2 a\nobject view\n"
	for name, c := range map[string]struct {
		source, target, copied, later, lost string
		forced                              bool
		want                                string
	}{
		"an empty target":            {source: data, copied: rows, want: "{1 2 []} <nil>"},
		"the source's primary":       {source: data + "is 1\nreads 0\n", target: "is 0\nis 2\n", forced: true, want: "same database"},
		"a clone of the source":      {source: data + "is 0\nreads 1\n", target: "is 0\nis 2\n", copied: rows, want: "<nil>"},
		"an empty source":            {target: data, forced: true, want: "old is empty"},
		"a target with data":         {source: data, target: data, want: "new is not empty (a)"},
		"a target that is too small": {source: data + "size 9\n", target: "capacity 8\n", want: "would evict"},
		"a target that just fits":    {source: data + "size 9\n", target: "capacity 9\n", copied: rows, want: "<nil>"},
		"a source of unknown size":   {source: data, target: "capacity 8\n", copied: rows, want: "<nil>"},
		"a writer of the source":     {source: data + "session 7\n", want: "old has running writers (session 7)"},
		"a writer of the target":     {source: data, target: "session 7\n", want: "new has running writers"},
		"a writer that comes later":  {source: data, copied: rows, later: "session 7\n", want: "during the copy"},
		"both, if told":              {source: data + "session 7\n", target: data, copied: rows, forced: true, want: "{1 2 []} <nil>"},
		"a missing row":              {source: data, copied: "table 1 a\nobject view\n", want: "differs from its source"},
		"a missing row, if told":     {source: data, copied: "table 1 a\nobject view\n", forced: true, want: "1 in the copy]} <nil>"},
		"a missing view, if told":    {source: data, copied: "table 2 a\n", forced: true, want: "lacks view"},
		"a dump that is cut off":     {source: data, copied: rows, lost: "dump", want: "was lost\n  the password was ***"},
		"a load that is cut off":     {source: data, copied: rows, lost: "receive", want: "the copy failed"},
		"a schema that is cut off":   {source: data, lost: "schema", want: "cannot read old"},
		"a count that never arrives": {source: data, copied: rows, lost: "count", want: "is not verified"},
	} {
		from := &scripted{lost: c.lost, answers: map[string]string{"inspect": c.source, "dump": "rows", "count": rows, "writers": c.later}}
		from.answers["measure"] = c.source
		to := &scripted{lost: c.lost, answers: map[string]string{"inspect": c.target, "count": c.copied}}
		copying := Copy{
			Source:    Side{Name: "old", Login: Login{Product: MySQL, password: "secret-of-old"}, Shell: from},
			Target:    Side{Name: "new", Login: Login{Product: MySQL, password: "secret-of-new"}, Shell: to},
			Overwrite: c.forced, AllowWriters: c.forced,
		}

		var v Verification
		_, err := copying.Prepare(t.Context())
		if err == nil {
			err = copying.Transfer(t.Context(), func(int64) {})
		}
		if err == nil {
			v, err = copying.Verify(t.Context())
		}
		if got := fmt.Sprint(v, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if strings.Contains(to.received.String(), "secret-of-old") || strings.Contains(from.received.String(), "secret-of-new") {
			t.Errorf("%s: a shell has received the other side's login", name)
		}
	}
}

func TestADryRunAcceptsWritersAndTellsEachNoteOnce(t *testing.T) {
	for answer, tried := range map[string]bool{"tried\n": true, "": false} {
		var notes []string
		from := &scripted{answers: map[string]string{"inspect": "object a\nsession 7\n"}}
		to := &scripted{answers: map[string]string{"rehearse": answer}}
		c := Copy{
			Source: Side{Login: Login{Product: MySQL, password: "secret-of-old"}, Shell: from},
			Target: Side{Login: Login{Product: MySQL}, Shell: to},
			DryRun: true, Notify: func(note string) { notes = append(notes, note) },
		}

		outlook, err := c.Prepare(t.Context())
		if err != nil || outlook.Tried != tried || fmt.Sprint(notes) != "[It knows ***.]" {
			t.Errorf("after the answer %q: got %+v, the notes %q and the error %v", answer, outlook, notes, err)
		}
	}
}
