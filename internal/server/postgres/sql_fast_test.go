package postgres_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// parseSources parses the files of the package.
func parseSources(t *testing.T) []*ast.File {
	t.Helper()
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	var files []*ast.File
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

func TestAllSQLIsConstant(t *testing.T) {
	t.Parallel()
	passed := 0
	for _, f := range parseSources(t) {
		ast.Inspect(f, func(n ast.Node) bool {
			c, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			s, ok := c.Fun.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			index, sends := map[string]int{"Exec": 1, "Query": 1, "QueryRow": 1, "Queue": 0, "queueStatement": 0}[s.Sel.Name]
			if !sends || len(c.Args) < 2 {
				return true
			}
			passed++
			name, ok := c.Args[index].(*ast.Ident)
			if !ok || !strings.HasPrefix(name.Name, "sql") && name.Name != "query" {
				t.Errorf("%s: a call of %s has %T for a statement, want a sql constant", f.Name.Name, s.Sel.Name, c.Args[index])
			}
			return true
		})
	}
	if passed < 30 {
		t.Errorf("only %d calls were found", passed)
	}
}

// TestEveryMethodIsGuarded checks that each exported method takes a principal and checks its
// permission (docs/operations/database.md#authorization).
func TestEveryMethodIsGuarded(t *testing.T) {
	t.Parallel()
	// These authenticate, or only list what the caller's roles reach.
	free := []string{"Authenticate", "AuthenticateUpload", "Uploader", "Organisations", "Projects", "Stacks", "StacksAfter", "OwnGrants", "HeldRoles", "TokensCreatedBy", "CurrentRuns", "SurvivingStates", "Pauses"}
	guards := []string{"guardChange", "guardOwn", "guardToken", "guardRecovery", "permitCall", "permitOwn", "changeTeam", "guardGrants", "refuseCall", "memberOrganisation", "Stack",
		"changeMemberships", "changeAccess", "guardSite", "permitSite", "permitAudit", "permitExplorer", "changeTags", "StackByName", "permitRun", "ChangeRun", "createRun", "Repository", "guardRollout",
		"Rollout", "Repositories", "RepositoryGraph", "Connections", "HomeOf", "refuseNonMember", "disconnectRepository", "guardTargets", "guardSharing", "guardSetTargets", "guardTakeover", "guardSurvivor", "StackLock", "DisableUser"}
	methods := 0
	for _, f := range parseSources(t) {
		for _, d := range f.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok || fn.Recv == nil || !fn.Name.IsExported() || slices.Contains(free, fn.Name.Name) {
				continue
			}
			if on := fmt.Sprint(fn.Recv.List[0].Type); !strings.HasSuffix(on, " View}") && !strings.HasSuffix(on, " Update}") {
				continue
			}
			methods++
			principal, guarded := false, false
			for _, p := range fn.Type.Params.List {
				s, ok := p.Type.(*ast.SelectorExpr)
				principal = principal || ok && s.Sel.Name == "Principal"
			}
			ast.Inspect(fn, func(n ast.Node) bool {
				if c, ok := n.(*ast.CallExpr); ok {
					if s, ok := c.Fun.(*ast.SelectorExpr); ok && slices.Contains(guards, s.Sel.Name) {
						guarded = true
					}
				}
				return true
			})
			if !principal || !guarded {
				t.Errorf("%s takes a principal: %v; checks its permission: %v", fn.Name.Name, principal, guarded)
			}
		}
	}
	if methods < 15 {
		t.Errorf("only %d methods were found", methods)
	}
}
