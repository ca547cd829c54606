package workspace

import (
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
)

// Finding is a diagnostic with its position and source line. Lines and columns start at 1, columns count UTF-16 code
// units, and the end is exclusive.
type Finding struct {
	File      string    `json:"file"`
	Line      int       `json:"line"`
	Column    int       `json:"column"`
	EndLine   int       `json:"endLine"`
	EndColumn int       `json:"endColumn"`
	Severity  string    `json:"severity"`
	Code      diag.Code `json:"code"`
	Message   string    `json:"message"`

	// before, marked and after are the parts of the first source line.
	before, marked, after string
	// needsAzureTypes is that of the diagnostic.
	needsAzureTypes bool
}

// Findings is a list of findings in the order in which they are shown.
type Findings []Finding

// maxExcerptBytes limits each part of a source line, because a generated file may be one long line.
const maxExcerptBytes = 100

// locate converts the diagnostics of a compilation to findings.
func locate(r *bicep.Result, displayName func(string) string) Findings {
	var path, name string
	var lines *diag.Lines
	findings := make(Findings, 0, len(r.Diagnostics))
	for _, d := range r.Diagnostics {
		if lines == nil || d.File != path {
			path, name, lines = d.File, displayName(d.File), diag.NewLines("")
			if file := r.Files[path]; file != nil {
				lines = file.Lines()
			}
		}
		start, end := lines.Position(d.Span.Start), lines.Position(d.Span.End)
		text, offset := lines.Line(start.Line)
		from := min(d.Span.Start-offset, len(text))
		to := max(from, min(d.Span.End-offset, len(text)))
		findings = append(findings, Finding{
			File: name, Line: start.Line, Column: start.Column, EndLine: end.Line, EndColumn: end.Column,
			Severity: d.Severity.String(), Code: d.Code, Message: d.Message, needsAzureTypes: d.NeedsAzureTypes,
			before: tail(text[:from]), marked: core.Truncate(text[from:to], maxExcerptBytes),
			after: core.Truncate(text[to:], maxExcerptBytes),
		})
	}
	return findings
}

func tail(text string) string {
	if len(text) <= maxExcerptBytes {
		return text
	}
	return "…" + strings.ToValidUTF8(text[len(text)-maxExcerptBytes:], "")
}

// String returns the finding as one line, in the form that editors and terminals link to the file.
func (f Finding) String() string {
	return fmt.Sprintf("%s:%d:%d: %s %s: %s", f.File, f.Line, f.Column, f.Severity, f.Code, f.Message)
}

// BicepLine returns the finding as one line in the form of Microsoft's compiler. The Azure CLI recognizes a warning
// only if it ends with the link.
func (f Finding) BicepLine() string {
	line := fmt.Sprintf("%s(%d,%d) : %s %s: %s", f.File, f.Line, f.Column, strings.ToUpper(f.Severity[:1])+f.Severity[1:], f.Code, f.Message)
	switch {
	case f.Code.IsLinterRule():
		line += " [https://aka.ms/bicep/linter-diagnostics#" + string(f.Code) + "]"
	case f.Code.IsBicep():
		line += " [https://aka.ms/bicep/core-diagnostics#" + string(f.Code) + "]"
	}
	return strings.NewReplacer("\r", " ", "\n", " ").Replace(line)
}

// hideSource removes the source lines from the findings in a file.
func (all Findings) hideSource(file string) {
	for i := range all {
		if f := &all[i]; f.File == file {
			f.before, f.marked, f.after = "", "", ""
		}
	}
}

// FindingSet keeps a run of several compilations from reporting anything twice.
type FindingSet map[Finding]bool

// Add adds findings to the set, and returns those that were not in it.
func (s FindingSet) Add(findings Findings) Findings {
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool {
		seen := s[f]
		s[f] = true
		return seen
	})
}

// AzureTypesHint ends the single warning that is shown in place of one for each unchecked resource of Azure.
const AzureTypesHint = `; to check this and all other Azure resources, add Azure's types as "az" to "extensions" in ` + configName

// AddBriefly is like Add, but of all the warnings that a resource of Azure is not checked it returns only the first, with [AzureTypesHint]
// and without a source line.
func (s FindingSet) AddBriefly(findings Findings) (added Findings) {
	azure := Finding{needsAzureTypes: true}
	for _, f := range s.Add(findings) {
		if f.needsAzureTypes {
			if s[azure] {
				continue
			}
			s[azure], f.before, f.marked, f.after = true, "", "", ""
			f.Message += AzureTypesHint
		}
		added = append(added, f)
	}
	return added
}

// Errors returns the findings that prevent a result.
func (all Findings) Errors() Findings {
	return slices.DeleteFunc(slices.Clone(all), func(f Finding) bool { return f.Severity != diag.Error.String() })
}

// Text shows each finding above its source line, in which the span is marked.
func (all Findings) Text() string {
	var b strings.Builder
	for _, f := range all {
		b.WriteString(f.String() + "\n")
		before, marked, after := visible(f.before), visible(f.marked), visible(f.after)
		if before+marked+after == "" {
			continue
		}
		gutter := max(4, len(strconv.Itoa(f.Line)))
		fmt.Fprintf(&b, " %*d | %s%s%s\n", gutter, f.Line, before, marked, after)
		fmt.Fprintf(&b, " %*s | %*s%s\n", gutter, "", cells(before), "", strings.Repeat("^", max(1, cells(marked))))
	}
	return b.String()
}

// visible expands tabs, and replaces the characters that would move the cursor or reorder the line.
func visible(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			return utf8.RuneError
		}
		return r
	}, strings.ReplaceAll(text, "\t", "    "))
}

// cells returns the width of text on a terminal.
func cells(text string) (n int) {
	for _, r := range text {
		switch kind := width.LookupRune(r).Kind(); {
		case unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf):
		case kind == width.EastAsianWide || kind == width.EastAsianFullwidth:
			n += 2
		default:
			n++
		}
	}
	return n
}

// SARIF returns the findings as a SARIF 2.1.0 log, ready to be encoded as JSON.
func (all Findings) SARIF() any {
	type object = map[string]any
	results, rules, listed := []object{}, []object{}, map[diag.Code]bool{}
	for _, f := range all {
		if !listed[f.Code] {
			listed[f.Code], rules = true, append(rules, object{"id": f.Code})
		}
		uri := url.URL{Path: filepath.ToSlash(f.File)}
		if filepath.IsAbs(f.File) {
			uri.Scheme = "file"
		}
		level := f.Severity
		if level == diag.Info.String() {
			level = "note"
		}
		results = append(results, object{
			"ruleId": f.Code, "level": level, "message": object{"text": f.Message},
			"locations": []object{{"physicalLocation": object{
				"artifactLocation": object{"uri": uri.String()},
				"region":           object{"startLine": f.Line, "startColumn": f.Column, "endLine": f.EndLine, "endColumn": f.EndColumn},
			}}},
		})
	}
	return object{
		"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0",
		"runs": []object{{
			"tool":       object{"driver": object{"name": "radial", "version": core.Version, "rules": rules}},
			"columnKind": "utf16CodeUnits", "results": results,
		}},
	}
}
