package flow

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// gateSource has the functions of the packages flow and hosted, by name.
type gateSource map[string][]*ast.FuncDecl

func readGateSource(t *testing.T) gateSource {
	own, _ := filepath.Glob("*.go")
	layers, _ := filepath.Glob("../hosted/*.go")
	source := gateSource{}
	for _, name := range slices.Concat(own, layers) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok {
				source[f.Name.Name] = append(source[f.Name.Name], f)
			}
		}
	}
	return source
}

// listBuilders returns the sorted names of the functions that have a literal of a type.
func (source gateSource) listBuilders(typeName string) (names []string) {
	for name, functions := range source {
		for _, f := range functions {
			for n := range ast.Preorder(f) {
				if literal, ok := n.(*ast.CompositeLit); ok && types.ExprString(literal.Type) == typeName {
					names = append(names, name)
				}
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// listRefusals returns the longest fixed phrase of each refusal that a function can return, also through others.
func (source gateSource) listRefusals(function string) (phrases []string) {
	reached := []string{function}
	for i := 0; i < len(reached); i++ {
		for _, f := range source[reached[i]] {
			for n := range ast.Preorder(f.Body) {
				if name, ok := n.(*ast.Ident); ok && source.returnsRefusals(name.Name) && !slices.Contains(reached, name.Name) {
					reached = append(reached, name.Name)
				}
				if phrase := findPhrase(findMessage(n)); phrase != "" {
					phrases = append(phrases, phrase)
				}
			}
		}
	}
	return phrases
}

func (source gateSource) returnsRefusals(name string) bool {
	return slices.ContainsFunc(source[name], func(f *ast.FuncDecl) bool {
		if f.Type.Results == nil {
			return false
		}
		result := types.ExprString(f.Type.Results.List[0].Type)
		return result == "refusals" || strings.HasSuffix(result, "problem.Notice")
	})
}

// findMessage returns the message of a refusal that n builds, or nil.
func findMessage(n ast.Node) ast.Expr {
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		if key := types.ExprString(n.Key); key == "Message" || key == "Summary" {
			return n.Value
		}
	case *ast.CallExpr:
		if slices.Contains([]string{"out.add", "out.addForStacks", "out.addCoded"}, types.ExprString(n.Fun)) {
			return n.Args[2]
		}
	}
	return nil
}

var formatVerb = regexp.MustCompile(`%[.\d]*\w`)

func findPhrase(message ast.Expr) (longest string) {
	if message == nil {
		return ""
	}
	for n := range ast.Preorder(message) {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value)
			for _, part := range formatVerb.Split(text, -1) {
				if part = strings.Trim(part, " :"); len(part) > len(longest) {
					longest = part
				}
			}
		}
	}
	return longest
}
