package redact

import (
	"encoding/base64"
	"encoding/json"
	"hash/maphash"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxExactBytes limits the memory of the forms that are stored. Of further ones, only an outline remains.
	maxExactBytes = 8 << 20
	// maxAlike limits the stored forms that start or end alike, and so the comparisons at one position of a text.
	maxAlike = 32
	// These are the estimated bytes of a stored form without its text, and of one entry of an outline.
	entryBytes, outlineBytes = 160, 32
	// A search gives up, and hides its whole text, after comparing this many bytes for each of the text and in addition.
	workPerByte, spareWork = 64, 1 << 20
)

// forms finds the encodings of values in a text, whole or truncated, in a time that is linear in the length of that text.
type forms struct {
	// known has the stored forms. It is true for those of a secret, and false for those that are only masked.
	known map[string]bool
	// starts and ends have the stored forms of at least minFragmentLength bytes, by that many of their first and last bytes.
	starts, ends map[string][]string
	// shortLengths has the bit n set if a shorter form has n bytes.
	shortLengths uint16
	storedBytes  int
	// outlines stand for the forms that are not stored. They map the hash of a form's start or end to its length, all of which is
	// hidden wherever that part occurs.
	outlines map[uint64]int32
	// firstPairs has a bit for the first two bytes of everything that is searched for, which rules out most positions of a text.
	firstPairs [64]uint64
}

// The kinds of outlines.
const (
	ofStart byte = iota
	ofEnd
	ofWhole
)

func outlineKey(kind byte, text string) uint64 { return maphash.String(fieldSeed, text) + uint64(kind) }

func pairOf(text string) (word int, bit uint64) {
	pair := (int(text[0])<<5 ^ int(text[1])) % (64 * 64)
	return pair / 64, 1 << (pair % 64)
}

func (f *forms) size() int { return f.storedBytes + outlineBytes*len(f.outlines) }

func (f *forms) has(text string) bool {
	_, stored := f.known[text]
	return stored || f.outlines[outlineKey(ofWhole, text)] > 0
}

// fitsExactly reports whether all forms of a value and its lines can be stored.
func (f *forms) fitsExactly(text string) bool {
	const formsOfText = 9
	lines := strings.Count(text, "\n")
	return f.storedBytes+formsOfText*(min(1+lines, 2)*len(text)+entryBytes*(1+lines)) <= maxExactBytes
}

// addValue adds all forms of a text.
func (f *forms) addValue(text string, secret, exact bool) {
	for _, form := range append(quotings(text), encodings(text)...) {
		if !f.add(form, secret, exact) {
			f.outline(ofWhole, form, len(form))
		}
	}
}

// addLine is like addValue for a line of a value. A line of a value that is too large to store is not searched for in base64 or
// in a URL, where only the value as a whole is likely to occur.
func (f *forms) addLine(line string, secret, exact bool) {
	if exact {
		f.addValue(line, secret, true)
		return
	}
	for _, form := range quotings(line) {
		f.add(form, secret, false)
	}
}

// quotings returns a text as it is, and as it appears between quotes.
func quotings(text string) []string {
	if len(text) < minUnquotedLength {
		return []string{text}
	}
	quoted := strconv.Quote(text)
	inJSON, _ := json.Marshal(text) // A string always marshals.
	return []string{text, quoted[1 : len(quoted)-1], string(inJSON[1 : len(inJSON)-1])}
}

func encodings(text string) []string {
	if len(text) < minUnquotedLength {
		return nil
	}
	standard := base64.StdEncoding.EncodeToString([]byte(text))
	forURL := base64.URLEncoding.EncodeToString([]byte(text))
	return []string{standard, strings.TrimRight(standard, "="), forURL, strings.TrimRight(forURL, "="),
		url.QueryEscape(text), url.PathEscape(text)}
}

// add stores a form and reports true, or adds its outline.
func (f *forms) add(form string, secret, exact bool) (stored bool) {
	if f.known == nil {
		f.known, f.starts, f.ends = map[string]bool{}, map[string][]string{}, map[string][]string{}
	}
	if was, ok := f.known[form]; ok {
		f.known[form] = was || secret
		return true
	}
	if len(form) < minFragmentLength {
		f.shortLengths |= 1 << len(form)
		f.searchFor(form)
	} else {
		start, end := form[:minFragmentLength], form[len(form)-minFragmentLength:]
		f.searchFor(start)
		f.searchFor(end)
		if !exact || len(f.starts[start]) == maxAlike || len(f.ends[end]) == maxAlike {
			f.outline(ofStart, start, len(form))
			f.outline(ofEnd, end, len(form))
			return false
		}
		f.starts[start], f.ends[end] = append(f.starts[start], form), append(f.ends[end], form)
	}
	f.known[form] = secret
	f.storedBytes += entryBytes + len(form)
	return true
}

// removeMasked removes a stored form, unless it is that of a secret.
func (f *forms) removeMasked(form string) {
	if secret, stored := f.known[form]; secret || !stored {
		return
	}
	delete(f.known, form)
	if len(form) < minFragmentLength {
		return
	}

	isForm := func(other string) bool { return other == form }
	start, end := form[:minFragmentLength], form[len(form)-minFragmentLength:]
	f.starts[start], f.ends[end] = slices.DeleteFunc(f.starts[start], isForm), slices.DeleteFunc(f.ends[end], isForm)
}

func (f *forms) searchFor(part string) {
	if len(part) >= minUnquotedLength {
		word, bit := pairOf(part)
		f.firstPairs[word] |= bit
	}
}

func (f *forms) outline(kind byte, part string, length int) {
	if f.outlines == nil {
		f.outlines = map[uint64]int32{}
	}
	key := outlineKey(kind, part)
	f.outlines[key] = max(f.outlines[key], int32(min(length, math.MaxInt32)))
}

// match is a range of bytes in a text that has a form, or a part of one.
type match struct {
	start, end int
	kind       matchKind
}

type matchKind int

const (
	wholeSecret matchKind = iota
	wholeMasked
	fragment
)

// search is the state of one [forms.find].
type search struct {
	*forms
	text    string
	matches []match
	work    int
}

// find returns the matches in a text. They may overlap.
func (f *forms) find(text string) []match {
	if f.known == nil {
		return nil
	}
	s := search{forms: f, text: text, work: spareWork + workPerByte*len(text)}
	for i := range len(text) {
		s.quotedAt(i)
		if i+minUnquotedLength > len(text) {
			continue
		}
		if word, bit := pairOf(text[i:]); f.firstPairs[word]&bit != 0 {
			s.shortAt(i)
			s.longAt(i)
		}
		if s.work < 0 {
			return []match{{0, len(text), wholeSecret}}
		}
	}
	return s.matches
}

// note adds a match. It costs as much as many comparisons, which limits the memory of the matches.
func (s *search) note(start, end int, kind matchKind) {
	s.matches = append(s.matches, match{start, end, kind})
	s.work -= workPerByte
}

// noteIfKnown adds the match of a range that is a stored form.
func (s *search) noteIfKnown(start, end int) {
	if secret, ok := s.known[s.text[start:end]]; secret {
		s.note(start, end, wholeSecret)
	} else if ok {
		s.note(start, end, wholeMasked)
	}
}

// quotedAt finds the forms that count only in quotes, if one opens at i.
func (s *search) quotedAt(i int) {
	if quote := s.text[i]; quote == '"' || quote == '\'' || quote == '`' {
		for end := i + 2; end <= i+minUnquotedLength && end < len(s.text); end++ {
			if s.text[end] == quote {
				s.noteIfKnown(i+1, end)
			}
		}
	}
}

func (s *search) shortAt(i int) {
	for n := minUnquotedLength; n < minFragmentLength && i+n <= len(s.text); n++ {
		if s.shortLengths&(1<<n) != 0 {
			s.noteIfKnown(i, i+n)
		}
	}
}

// longAt finds the forms whose first or last bytes are at i.
func (s *search) longAt(i int) {
	text, after := s.text, i+minFragmentLength
	if after > len(text) {
		return
	}
	part, start, end := text[i:after], after, i
	for _, form := range s.starts[part] {
		n := minFragmentLength
		for n < len(form) && i+n < len(text) && text[i+n] == form[n] {
			n++
		}
		if s.work -= n; n == len(form) {
			s.noteIfKnown(i, i+n)
		} else {
			end = max(end, i+n)
		}
	}
	for _, form := range s.ends[part] {
		n := minFragmentLength
		for n < len(form) && n < after && text[after-n-1] == form[len(form)-n-1] {
			n++
		}
		if s.work -= n; n < len(form) { // A whole form was found by its start.
			start = min(start, after-n)
		}
	}
	if len(s.outlines) > 0 {
		end = max(end, min(i+int(s.outlines[outlineKey(ofStart, part)]), len(text)))
		start = min(start, max(after-int(s.outlines[outlineKey(ofEnd, part)]), 0))
	}
	if end > i {
		s.note(i, end, fragment)
	}
	if start < after {
		s.note(start, after, fragment)
	}
}
