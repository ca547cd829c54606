package syntax

import "github.com/radial-project/radial/internal/engine/bicep/diag"

// Token is the range of bytes [Start, End) that forms one word, sign or piece of trivia.
type Token struct {
	Start, End int32
	Kind       TokenKind
	// malformed marks a piece of a string that has an error and therefore no value.
	malformed bool
}

// Span returns the token's range.
func (t Token) Span() diag.Span { return diag.Span{Start: int(t.Start), End: int(t.End)} }

// TokenKind classifies tokens, and names the operators of Unary and Binary.
type TokenKind uint8

// The kinds of token. An interpolated string is a StringHead, any number of StringMiddle and a StringTail, with the
// tokens of expressions between them.
const (
	EOF TokenKind = iota
	Space
	Comment
	Directive
	Newline
	Unknown
	Identifier
	Integer
	StringWhole
	StringHead
	StringMiddle
	StringTail
	KeywordTrue
	KeywordFalse
	KeywordNull
	At
	LeftBrace
	RightBrace
	LeftParen
	RightParen
	LeftBracket
	RightBracket
	Comma
	Dot
	Ellipsis
	Question
	Colon
	DoubleColon
	Semicolon
	Assign
	Arrow
	Pipe
	Caret
	Not
	Plus
	Minus
	Star
	Slash
	Percent
	Less
	LessEqual
	Greater
	GreaterEqual
	Equal
	NotEqual
	EqualFold
	NotEqualFold
	And
	Or
	Coalesce
)

var tokenNames = [...]string{
	EOF: "the end of the file", Space: "white space", Comment: "a comment", Directive: "a directive",
	Newline: "a line break", Unknown: "an unknown character", Identifier: "a name", Integer: "an integer",
	StringWhole: "a string", StringHead: "a string", StringMiddle: "the rest of a string", StringTail: "the rest of a string",
	KeywordTrue: "true", KeywordFalse: "false", KeywordNull: "null", At: "@",
	LeftBrace: "{", RightBrace: "}", LeftParen: "(", RightParen: ")",
	LeftBracket: "[", RightBracket: "]", Comma: ",", Dot: ".",
	Ellipsis: "...", Question: "?", Colon: ":", DoubleColon: "::",
	Semicolon: ";", Assign: "=", Arrow: "=>", Pipe: "|",
	Caret: "^", Not: "!", Plus: "+",
	Minus: "-", Star: "*", Slash: "/", Percent: "%",
	Less: "<", LessEqual: "<=", Greater: ">", GreaterEqual: ">=",
	Equal: "==", NotEqual: "!=", EqualFold: "=~", NotEqualFold: "!~",
	And: "&&", Or: "||", Coalesce: "??",
}

// String returns the spelling of a sign or keyword, and a description of any other kind.
func (k TokenKind) String() string { return tokenNames[k] }

// IsTrivia reports whether tokens of this kind have no meaning in the grammar.
func (k TokenKind) IsTrivia() bool { return Space <= k && k <= Directive }
