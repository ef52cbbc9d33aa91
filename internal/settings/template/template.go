// Package template renders the restricted, size-limited Go templates in settings.
package template

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/strict"
)

// Max limits the size in bytes of a template, its output and each function's output, so that no
// value can stall rendering.
const Max = 4096

// Is reports whether a text is a template; any other is used as it is.
func Is(text string) bool { return strings.Contains(text, "{{") }

// A Template is parsed once and rendered for each stack. The zero Template renders as "".
type Template struct {
	text   string
	parsed *template.Template // nil for a literal
}

// Parse returns an error if a text cannot be rendered for any stack. Its errors fit on one line and
// quote only the text.
func Parse(text string) (Template, error) {
	if !Is(text) {
		return Template{text: text}, nil
	}
	parsed, err := parseTemplate(text)
	if err != nil {
		return Template{}, err
	}
	return Template{text, parsed}, nil
}

// Render renders for a stack. Its errors are like those of [Parse].
func (t Template) Render(key stack.Key) (string, error) {
	if t.parsed == nil {
		return t.text, nil
	}
	var out bounded
	data := map[string]string{"Path": key.Path, "Name": path.Base(key.Path), "Instance": key.Instance, "Key": key.String()}
	if err := t.parsed.Execute(&out, data); err != nil {
		return "", withoutPosition(err)
	}
	return out.text.String(), nil
}

var errTooLong = fmt.Errorf("output exceeds %d bytes", Max)

// bounded collects at most Max bytes. It exposes only Write, so the limit cannot be bypassed.
type bounded struct{ text strings.Builder }

func (b *bounded) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > Max {
		return 0, errTooLong
	}
	return b.text.Write(p)
}

// templateFunctions returns the functions that a template may call besides the builtins.
func templateFunctions() template.FuncMap {
	bounds := func(s string) (string, error) {
		if len(s) > Max {
			return "", errTooLong
		}
		return s, nil
	}
	return template.FuncMap{
		"trimPrefix": func(prefix, s string) string { return strings.TrimPrefix(s, prefix) },
		"trimSuffix": func(suffix, s string) string { return strings.TrimSuffix(s, suffix) },
		"base":       path.Base,
		"dir":        path.Dir,
		"replace":    func(old, new, s string) (string, error) { return bounds(strings.ReplaceAll(s, old, new)) },
		"lower":      func(s string) (string, error) { return bounds(strings.ToLower(s)) }, // a letter may take more bytes in the other case
		"upper":      func(s string) (string, error) { return bounds(strings.ToUpper(s)) },
	}
}

// builtins are the functions of text/template that are allowed.
var builtins = []string{"and", "or", "not", "eq", "ne", "lt", "le", "gt", "ge"}

// keyword matches the leading keyword of actions that loop, or that define or call another template.
var keyword = lazy.Regexp(`\{\{(?:-\s)?\s*(range|define|template|block|break|continue)\b`)

func parseTemplate(text string) (*template.Template, error) {
	if len(text) > Max {
		return nil, fmt.Errorf("the template has %d bytes, at most %d are allowed", len(text), Max)
	}
	if m := keyword().FindStringSubmatch(text); m != nil {
		return nil, fmt.Errorf("{{%s}} is not allowed in a template", m[1])
	}
	t, err := template.New("it").Option("missingkey=error").Funcs(templateFunctions()).Parse(text)
	if err != nil {
		return nil, withoutPosition(err)
	}
	if t.Tree == nil || len(t.Templates()) != 1 {
		return nil, errors.New("nested template definitions are not allowed")
	}
	if err := checkNode(t.Root); err != nil {
		return nil, err
	}
	return t, nil
}

// checkNode refuses every node that is not known to be harmless, and every name that does not exist,
// even in branches that no stack takes.
func checkNode(node parse.Node) error {
	switch n := node.(type) {
	case *parse.ListNode:
		if n == nil {
			return nil
		}
		return checkNodes(n.Nodes)
	case *parse.ActionNode:
		return checkNode(n.Pipe)
	case *parse.IfNode:
		return checkBranches(&n.BranchNode)
	case *parse.WithNode:
		return checkBranches(&n.BranchNode)
	case *parse.PipeNode:
		return checkNodes(n.Cmds)
	case *parse.CommandNode:
		return checkNodes(n.Args)
	case *parse.IdentifierNode:
		return checkFunction(n.Ident)
	case *parse.FieldNode:
		return checkField(n.Ident)
	case *parse.VariableNode:
		return checkField(n.Ident[1:])
	case *parse.TextNode, *parse.DotNode, *parse.StringNode, *parse.NumberNode, *parse.BoolNode:
		return nil
	}
	return fmt.Errorf("%s is not allowed in a template", strict.Cut(node.String()))
}

func checkNodes[N parse.Node](nodes []N) error {
	for _, n := range nodes {
		if err := checkNode(n); err != nil {
			return err
		}
	}
	return nil
}

func checkBranches(n *parse.BranchNode) error {
	if err := checkNode(n.Pipe); err != nil {
		return err
	}
	return checkNodes([]parse.Node{n.List, n.ElseList})
}

func checkFunction(name string) error {
	if _, ours := templateFunctions()[name]; ours || slices.Contains(builtins, name) {
		return nil
	}
	return fmt.Errorf("the function %q is not allowed in a template", name)
}

// fields are the data of a template.
var fields = []string{"Path", "Name", "Instance", "Key"}

func checkField(names []string) error {
	if len(names) == 0 || len(names) == 1 && slices.Contains(fields, names[0]) {
		return nil
	}
	name := strings.Join(names, ".")
	return fmt.Errorf("unknown field .%s%s; available: .%s", strict.Cut(name), strict.Near(name, fields), strings.Join(fields, ", ."))
}

// where matches the location prefix of text/template's errors.
var where = lazy.Regexp(`^template: it:\d+(:\d+)?: (executing "it" )?`)

// withoutPosition removes the library's location from a template error, since it is not the position in the
// file.
func withoutPosition(err error) error {
	if errors.Is(err, errTooLong) {
		return errTooLong
	}
	text := where().ReplaceAllString(err.Error(), "")
	return errors.New("invalid template: " + strict.Cut(strings.Join(strings.Fields(text), " ")))
}
