// Package reviewtest generates plans for property tests of the views of a diff.
package reviewtest

import (
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/plan"
)

// A Case is a plan that updates one resource. Each leaf is a word that occurs at most once in the old value and once in
// the new value, so a word that only one of the values has is a changed leaf.
type Case struct {
	Plan           *plan.Plan
	JSON           []byte
	Removed, Added []string
}

var moreOfAValue = regexp.MustCompile(`\d+ more characters?`)

// Check fails the test unless the rendered diff in text shows every changed scalar of the case, and no secret. If a
// value becomes unknown, the diff may count the parts of its old version instead of showing them.
func (c Case) Check(t *rapid.T, view, text string) {
	t.Helper()
	if strings.Contains(text, "secret-") {
		t.Fatalf("%s shows a sensitive value:\n%s\n%s", view, text, c.JSON)
	}
	wanted := c.Added
	if !moreOfAValue.MatchString(text) {
		wanted = slices.Concat(c.Added, c.Removed)
	}
	for _, leaf := range wanted {
		if !strings.Contains(text, leaf) {
			t.Fatalf("%s hides %s:\n%s\n%s", view, leaf, text, c.JSON)
		}
	}
}

// A kind is the type of a generated value, or the way in which a text encodes its leaves.
type kind int

const (
	leaf kind = iota
	secret
	unknown
	object
	list
	jsonText
	yamlText
	lines
	longLine
	base64Lines
)

type node struct {
	kind     kind
	text     string // the value of a node that is a leaf or a secret
	key      string // the node's key in its parent object
	children []node
}

type generator struct {
	*rapid.T
	count int
}

// Generate returns a case with a random old value, and a new value that results from random edits of the old value.
func Generate(t *rapid.T) Case {
	g := &generator{T: t}
	before := node{kind: object}
	for range g.drawNumber(1, 4) {
		before.children = append(before.children, g.drawChild(before, 3, false))
	}
	after := g.drawEdit(before, 3, false)
	is := func(k kind) func(node) bool { return func(n node) bool { return n.kind == k } }
	c := Case{JSON: []byte(plan.Quote(map[string]any{"format_version": "1.2", "planned_values": map[string]any{}, "resource_changes": []any{
		map[string]any{"address": "a.b", "mode": "managed", "type": "a", "name": "b", "change": map[string]any{
			"actions": []string{"update"}, "before": before.toValue(), "after": after.toValue(), "after_unknown": after.toMarks(is(unknown)),
			"before_sensitive": before.toMarks(is(secret)), "after_sensitive": after.toMarks(is(secret))}}}}))}
	var err error
	if c.Plan, err = plan.Decode(c.JSON); err != nil {
		t.Fatal(err)
	}
	old, next := before.leafTexts(), after.leafTexts()
	c.Removed = slices.DeleteFunc(slices.Clone(old), func(w string) bool { return slices.Contains(next, w) })
	c.Added = slices.DeleteFunc(next, func(w string) bool { return slices.Contains(old, w) })
	return c
}

func (g *generator) drawNumber(low, high int) int { return rapid.IntRange(low, high).Draw(g.T, "n") }

// drawChild generates a random member of parent. With inText, the member is part of a document encoded in a string,
// where a plan cannot mark a value as sensitive or unknown.
func (g *generator) drawChild(parent node, depth int, inText bool) node {
	g.count++
	n := node{text: fmt.Sprintf("leaf%dx", g.count), key: fmt.Sprintf("key%d", g.count)}
	common := []string{"name", "port", "value"}[g.drawNumber(0, 2)]
	if !slices.ContainsFunc(parent.children, func(sibling node) bool { return sibling.key == common }) {
		n.key = common
	}
	switch draw := kind(g.drawNumber(0, int(base64Lines))); {
	case draw == secret && !inText && parent.kind == object:
		// Give the secret a unique key, because a sensitive mark hides both the old and the new value of its attribute.
		n.kind, n.text, n.key = secret, fmt.Sprintf("secret-%d-Zq8", g.count), fmt.Sprintf("key%d", g.count)
	case draw == base64Lines && inText:
	case draw >= object && depth > 0 && parent.kind < lines:
		n.kind = draw
		for range g.drawNumber(0, 4) {
			n.children = append(n.children, g.drawChild(n, depth-1, inText || draw > list))
		}
	}
	if n.hasKind(secret) {
		n.key = fmt.Sprintf("key%d-%s", g.count, n.key)
	}
	return n
}

func (g *generator) drawEdit(n node, depth int, inText bool) node {
	inText = inText || n.kind > list
	old := n.children
	n.children = nil
	for _, child := range old {
		switch draw := g.drawNumber(0, 7); {
		case draw == 0: // remove this child from the new value
			continue
		case draw == 1 && child.kind == secret:
			child.text += "-new"
		case draw == 1 && !child.hasKind(secret):
			key := child.key
			child = g.drawChild(node{kind: n.kind}, depth, true)
			child.key = key
		// Do not make base64 text unknown, because the diff would then show its old value still encoded.
		case draw == 2 && !inText && !child.hasKind(secret) && !child.hasKind(base64Lines):
			child = node{kind: unknown, key: child.key}
		case draw > 3:
			child = g.drawEdit(child, depth-1, inText)
		}
		n.children = append(n.children, child)
	}
	if n.kind >= object && g.drawNumber(0, 2) == 0 {
		added := g.drawChild(node{kind: n.kind, children: old}, depth, inText)
		n.children = slices.Insert(n.children, g.drawNumber(0, len(n.children)), added)
	}
	if g.drawNumber(0, 5) == 0 {
		slices.Reverse(n.children)
	}
	return n
}

func (n node) hasKind(k kind) bool {
	return n.kind == k || slices.ContainsFunc(n.children, func(child node) bool { return child.hasKind(k) })
}

func (n node) leafTexts() (all []string) {
	if n.kind == leaf {
		return []string{n.text}
	}
	for _, child := range n.children {
		all = append(all, child.leafTexts()...)
	}
	return all
}

func (n node) toValue() any {
	fields, elements := map[string]any{}, []any{}
	for _, child := range n.children {
		elements = append(elements, child.toValue())
		if child.kind != unknown {
			fields[child.key] = child.toValue()
		}
	}
	join := func(separator string) string { return separator + strings.Join(n.leafTexts(), separator) + separator }
	switch n.kind {
	case unknown:
		return nil
	case object:
		return fields
	case list:
		return elements
	case jsonText:
		return plan.Quote(fields)
	case yamlText:
		text := "kind: test\n"
		for _, key := range slices.Sorted(maps.Keys(fields)) {
			text += key + ": " + plan.Quote(fields[key]) + "\n"
		}
		return text
	case lines:
		return join(strings.Repeat("\nsame", 5) + "\n")
	case longLine:
		return join(strings.Repeat(" same", 30) + " ")
	case base64Lines:
		return base64.StdEncoding.EncodeToString([]byte(join("\nrun the same command again\n")))
	}
	return n.text
}

func (n node) toMarks(marked func(node) bool) any {
	fields, elements := map[string]any{}, []any{}
	for _, child := range n.children {
		fields[child.key], elements = child.toMarks(marked), append(elements, child.toMarks(marked))
	}
	switch n.kind {
	case object:
		return fields
	case list:
		return elements
	}
	return marked(n)
}
