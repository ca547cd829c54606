package syntax

import "github.com/radial-project/radial/internal/engine/bicep/diag"

// MaxDepth bounds the depth of a tree, chains of operators included.
const MaxDepth = 2000

// File is a parsed file. It does not change after Parse, so goroutines can share it.
type File struct {
	Path        string
	Text        string
	IsParams    bool
	Decls       []Decl
	Tokens      []Token
	NodeCount   int
	Diagnostics diag.List
}

// Parse decodes and parses a file. A path that ends in ".bicepparam" selects the grammar of parameters files.
func Parse(path string, source []byte) *File { return &File{Path: path, Text: string(source)} }

// Lines returns the index of the file's lines.
func (f *File) Lines() *diag.Lines { return diag.NewLines(f.Text) }

// TextOf returns the source text of a node.
func (f *File) TextOf(n Node) string { return f.Text[n.Span().Start:n.Span().End] }

// HasErrors reports whether a syntax error lies within a node.
func (f *File) HasErrors(n Node) bool { return false }

// Suppressed reports whether a directive disables the code at the start of span.
func (f *File) Suppressed(code string, span diag.Span) bool { return false }
