package document

import "sync"

// A YAML parser builds the whole syntax tree before anything can count its values, with some hundred bytes for each.

// smallNodes is the number of nodes whose memory does not matter.
const smallNodes = 20_000

// largeParse is held while a text with more than smallNodes is parsed, so that a process has one large tree at a time.
var largeParse sync.Mutex

// takeTurn waits until a text with a number of nodes may be parsed.
func takeTurn(nodes int) (done func()) {
	if nodes <= smallNodes {
		return func() {}
	}
	largeParse.Lock()
	return largeParse.Unlock
}

// possibleNodes returns about the most nodes that a YAML text can have. It also counts the signs inside strings, because only a parser
// knows where those are.
func possibleNodes(text []byte) (n int) {
	for i, c := range text {
		switch c {
		case ',', ':', '?': // Each can start an entry of a mapping.
			n += 2
		case '[', '{':
			n++
		case '-':
			if i+1 == len(text) || text[i+1] <= ' ' || text[i+1] > '~' {
				n++
			}
		}
	}
	return n
}
