package render

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/template/parse"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
)

// These functions tell the [generator] where a template is. Their marks print nothing.
const (
	enterFunction    = "radialEnter"
	leaveFunction    = "radialLeave"
	receiverFunction = "radialReceiver"
	nextFunction     = "radialNext"
	itemFunction     = "radialItem"
)

const randomFunctions = `rand[A-Z]\w*|gen[A-Z]\w*|uuidv4|shuffle|bcrypt|htpasswd|encryptAES`

var (
	// generates matches a call of a random function, and mayGenerate also that of another template.
	generates   = regexp.MustCompile(`\b(` + randomFunctions + `)\b`)
	mayGenerate = regexp.MustCompile(`\b(include|tpl|template|` + randomFunctions + `)\b`)
	// lineKey matches the key that a line of YAML starts with.
	lineKey = regexp.MustCompile(`^[\s-]*"?([\w./-]+)"?\s*[:=]`)
)

// markCalls adds the functions of the generator to the templates of a chart and its subcharts. A function of a template cannot
// find out otherwise who calls it.
func markCalls(c *chart.Chart) { markCallsBelow(c, "") }

func markCallsBelow(c *chart.Chart, dir string) {
	c.Templates = slices.Clone(c.Templates) // The aliases of one subchart share its files.
	for i, t := range c.Templates {
		if t != nil {
			c.Templates[i] = &common.File{Name: t.Name, Data: []byte(marked(path.Join(dir, t.Name), string(t.Data)))}
		}
	}
	for _, sub := range c.Dependencies() {
		markCallsBelow(sub, path.Join(dir, "charts", sub.Name()))
	}
}

// mark is a call that is inserted before the action at an offset.
type mark struct {
	start int
	call  string
}

// marked returns a template that prints the same text from the same lines, and reports its progress to the generator.
func marked(name, text string) string {
	partial := strings.HasPrefix(path.Base(name), "_")
	if partial && !slices.ContainsFunc([]string{"rand", "uuidv4", "genPrivateKey"}, func(f string) bool { return strings.Contains(text, f) }) {
		return text // Most helpers need no mark, and parsing them takes time.
	}
	tree, defined := parse.New(name), map[string]*parse.Tree{}
	tree.Mode = parse.SkipFuncCheck
	if _, err := tree.Parse(text, "", "", defined); err != nil || strings.HasSuffix(text, "{") {
		return text // Helm reports the error.
	}
	var marks []mark
	for _, t := range defined {
		if t != tree {
			marks = append(marks, marksOfDefinition(t, text)...)
		}
	}
	if partial {
		return insert(text, marks)
	}
	return fmt.Sprintf("{{%s %q}}%s{{%s}}", enterFunction, name, insert(text, append(marks, marksOfFile(tree, text)...)), leaveFunction)
}

// marksOfFile names the receiver, the site and the current items of the loops for each action that may generate a value.
func marksOfFile(t *parse.Tree, text string) (marks []mark) {
	version := sha256.Sum256([]byte(text))
	walk(t.Root, loops{}, func(node parse.Node, in loops) {
		if !mayGenerate.MatchString(calls(node)) {
			return
		}
		start, receiver := strings.LastIndex(text[:node.Position()], "{{"), ""
		if action, ok := node.(*parse.ActionNode); ok && len(action.Pipe.Decl) > 0 {
			receiver = action.Pipe.Decl[0].String()
		} else if key := lineKey.FindStringSubmatch(text[strings.LastIndexByte(text[:start], '\n')+1 : start]); key != nil {
			receiver = key[1]
		}
		marks = append(marks, mark{start, fmt.Sprintf(`%s %q "%x:%d"%s`, receiverFunction, receiver, version[:6], start, in)})
	})
	return marks
}

// calls returns the text of an action, or the conditions of a branch. No mark can be between else and its if.
func calls(node parse.Node) string {
	var branch parse.BranchNode
	switch node := node.(type) {
	case *parse.ActionNode, *parse.TemplateNode:
		return node.String()
	case *parse.IfNode:
		branch = node.BranchNode
	case *parse.RangeNode:
		branch = node.BranchNode
	case *parse.WithNode:
		branch = node.BranchNode
	default:
		return ""
	}
	if branch.ElseList == nil || len(branch.ElseList.Nodes) != 1 {
		return branch.Pipe.String()
	}
	return branch.Pipe.String() + " " + calls(branch.ElseList.Nodes[0])
}

// marksOfDefinition names the current items for each random function in a loop. The receiver stays that of the calling file.
func marksOfDefinition(t *parse.Tree, text string) (marks []mark) {
	walk(t.Root, loops{}, func(node parse.Node, in loops) {
		if _, ok := node.(*parse.ActionNode); ok && in != (loops{}) && generates.MatchString(node.String()) {
			marks = append(marks, mark{strings.LastIndex(text[:node.Position()], "{{"), nextFunction + in.String()})
		}
	})
	return marks
}

func insert(text string, marks []mark) string {
	slices.SortStableFunc(marks, func(a, b mark) int { return cmp.Compare(a.start, b.start) })
	var b strings.Builder
	done := 0
	for _, m := range marks {
		open := "{{"
		if text[m.start+2] == '-' && strings.ContainsRune(" \t\r\n", rune(text[m.start+3])) { // The mark trims in place of the action.
			open = "{{- "
		}
		b.WriteString(text[done:m.start] + open + m.call + "}}")
		done = m.start
	}
	return b.String() + text[done:]
}

// loops holds the expressions for the current items of the loops around an action. The item of a loop without variables is only
// known while it is the dot.
type loops struct{ variables, dot string }

func (l loops) String() string { return l.variables + l.dot }

// within returns the loops around the body of a range.
func (l loops) within(r *parse.RangeNode) loops {
	switch declared := r.Pipe.Decl; len(declared) {
	case 0:
		return loops{l.variables, " (" + itemFunction + " 0 .)"}
	case 1:
		return loops{variables: fmt.Sprintf("%s (%s 0 %s)", l.variables, itemFunction, declared[0])}
	default:
		return loops{variables: fmt.Sprintf("%s (%s %s %s)", l.variables, itemFunction, declared[0], declared[1])}
	}
}

// walk visits the actions, the calls of templates and the branches of a list.
func walk(list *parse.ListNode, in loops, visit func(parse.Node, loops)) {
	if list == nil {
		return
	}
	for _, node := range list.Nodes {
		var branch parse.BranchNode
		body := in
		switch node := node.(type) {
		case *parse.ActionNode, *parse.TemplateNode:
		case *parse.IfNode:
			branch = node.BranchNode
		case *parse.RangeNode:
			branch, body = node.BranchNode, in.within(node)
		case *parse.WithNode:
			branch, body.dot = node.BranchNode, ""
		default:
			continue
		}
		visit(node, in)
		walk(branch.List, body, visit)
		walk(branch.ElseList, in, visit)
	}
}
