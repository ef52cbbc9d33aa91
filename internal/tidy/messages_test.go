package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// messageReaders are the files and directories below internal/ that may search the text of a message.
// So may any legacy.go, which decodes what older releases have stored or sent.
var messageReaders = []string{
	// The messages are those of other programs, libraries or users.
	"cli/quietnotes.go", "forge/github/", "forge/gitlab/", "plan/planjson/refuse.go", "policy/regoengine/",
	"worker/executor/kubernetes/wait.go", "server/dispatch/token.go", "server/policyset/hcp.go", "server/postgres/connect.go", "support/strict/yaml.go",

	// The words are a protocol: the canary's mark on its runs.
	"cli/canary/upload.go",

	// They only lay out a message, or test it.
	"cli/failure.go", "convert/migrate/ensure.go", "report/group/message.go", "report/testreport/testreport.go",
	"server/daemon/data.go", "worker/executor/executortest/",
}

var (
	messageText = regexp.MustCompile(`\.(Message|Hint|Error|Error\(\)|Verdict|NextStep|Line\(\))$|^problem\.(Hint|Line|Join)\(.*\)$|[dD]escribe(Message|Error|Fault)\(.*\)$|^(hint|warning)$`)
	textSearch  = regexp.MustCompile(`^strings\.(Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|Index|LastIndex|Split\w*|TrimPrefix|TrimSuffix)$|\.(MatchString|FindString\w*)$`)
)

// TestMessagesAreNotParsed keeps decisions independent of wording. It goes by names, so it finds
// only the usual forms.
func TestMessagesAreNotParsed(t *testing.T) {
	err := walkGoFiles(func(path string) error {
		_, name, internal := strings.Cut(filepath.ToSlash(path), "internal/")
		allowed := slices.ContainsFunc(messageReaders, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
		if !internal || allowed || filepath.Base(name) == "legacy.go" || strings.HasSuffix(name, "_test.go") {
			return nil
		}

		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(f) {
			if readsMessage(n) {
				t.Errorf("%s: depends on the wording of a message; use a typed error, or the code or action of a problem.Notice", fset.Position(n.Pos()))
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func readsMessage(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		text, ok := n.Y.(*ast.BasicLit)
		return ok && (n.Op == token.EQL || n.Op == token.NEQ) && strings.Contains(text.Value, " ") && messageText.MatchString(types.ExprString(n.X))
	case *ast.CallExpr:
		if len(n.Args) == 0 {
			return false
		}
		called, subject := types.ExprString(n.Fun), types.ExprString(n.Args[0])
		return textSearch.MatchString(called) && messageText.MatchString(subject) ||
			(called == "slices.DeleteFunc" || called == "slices.ContainsFunc") && strings.HasSuffix(subject, ".Warnings")
	}
	return false
}
