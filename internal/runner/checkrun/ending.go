package checkrun

import (
	"cmp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// A shell can exit with 0 before it has run the scanner: bash 3.2 does after an unset variable if there is an
// exit trap. So a script leaves traces of how far it got, and passes only if that was its end.
const (
	finishedFile = "finished" // it has run past its last line, or to an exit under a condition
	endingFile   = "ending"   // its last statement that runs a program has started
	leftFile     = "left"     // it has ended itself, with exit or exec
)

// leaveTrace returns a redirection that creates a trace. Unlike a command, it keeps $? and PIPESTATUS.
func leaveTrace(name string) string { return ` 8>"$assize_scratch/` + name + `"` }

// needFunction notes a missing program where command_not_found_handle does not. It keeps $?.
const needFunction = `assize_need() { set -- $? "$1"; command -v "$2" >/dev/null 2>&1 || : >"$assize_scratch/` + missingFile + `"; return $1; }; `

// checkEndReached returns an error unless a script that exited with 0 has run to its end.
func (s checkScript) checkEndReached() error {
	if s.hasTrace(finishedFile) || s.hasTrace(endingFile) && s.hasTrace(leftFile) {
		return nil
	}
	return problem.New(api.Invalid, "the command exited with code 0 before its end, so it may not have checked anything").
		WithHint("resolve any error that it printed; to skip the rest on purpose, write a condition in the command itself, such as test -f FILE || exit 0")
}

// addTraces returns the script with the traces of its end. For a shell that is not current,
// it also adds the guards that a current one has. Line numbers stay the same.
func addTraces(script string, sh shell) string {
	finish := "\nexit $?" + leaveTrace(finishedFile)
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil || len(file.Stmts) == 0 {
		return script + finish
	}

	var edits insertions
	ending := findEnding(file.Stmts)
	edits.wrap(int(file.Stmts[ending].Pos().Offset()), len(script), "{ ", "\n}"+leaveTrace(endingFile))
	for i, statement := range file.Stmts {
		function, isFunction := statement.Cmd.(*syntax.FuncDecl)
		isTrap := isFunction && isTrapHandler(script, file, function) // it also runs after a failure
		if i < ending {
			for _, exit := range findConditionalExits(statement) {
				edits.wrapNode(exit, "", leaveTrace(finishedFile))
			}
		}
		syntax.Walk(statement, func(node syntax.Node) bool {
			call, isCall := node.(*syntax.CallExpr)
			switch {
			case isCall && mayEndScript(call):
				if !isTrap && (i >= ending || isFunction) {
					edits.wrapNode(call, "", leaveTrace(leftFile))
				}
			case !sh.isCurrent || runsPath(node):
				edits.addGuard(script, node)
			}
			return true
		})
	}
	return edits.apply(script) + finish
}

// findConditionalExits returns the exits with which a statement skips the rest of the script on purpose,
// as in "test -f Dockerfile || exit 0". An exit in a subshell ends only that.
func findConditionalExits(statement *syntax.Stmt) (exits []*syntax.CallExpr) {
	syntax.Walk(statement, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.Subshell, *syntax.CmdSubst, *syntax.ProcSubst, *syntax.FuncDecl:
			return false
		case *syntax.Stmt:
			return !node.Background
		case *syntax.BinaryCmd:
			return node.Op == syntax.AndStmt || node.Op == syntax.OrStmt
		case *syntax.CallExpr:
			if commandName(node) == "exit" && node != statement.Cmd {
				exits = append(exits, node)
			}
		}
		return true
	})
	return exits
}

func isTrapHandler(script string, file *syntax.File, function *syntax.FuncDecl) (found bool) {
	syntax.Walk(file, func(node syntax.Node) bool {
		if call, isCall := node.(*syntax.CallExpr); isCall && commandName(call) == "trap" && function.Name != nil {
			found = found || strings.Contains(script[call.Pos().Offset():call.End().Offset()], function.Name.Value)
		}
		return !found
	})
	return found
}

// runsPath reports whether a node runs a program by its path. No shell calls command_not_found_handle for that.
func runsPath(node syntax.Node) bool {
	statement, isStatement := node.(*syntax.Stmt)
	if !isStatement {
		return false
	}
	call, isCall := statement.Cmd.(*syntax.CallExpr)
	return isCall && strings.Contains(commandName(call), "/")
}

// findEnding returns the index of the last statement that does more than print and exit, as in "scan && exit 0; echo failed; exit 1".
func findEnding(statements []*syntax.Stmt) int {
	for i, s := range slices.Backward(statements) {
		call, isCall := s.Cmd.(*syntax.CallExpr)
		if !isCall || !slices.Contains([]string{"echo", "printf", "exit"}, commandName(call)) || hasSubstitution(s) {
			return i
		}
	}
	return len(statements) - 1
}

func hasSubstitution(s *syntax.Stmt) (found bool) {
	syntax.Walk(s, func(node syntax.Node) bool {
		_, isSubstitution := node.(*syntax.CmdSubst)
		found = found || isSubstitution
		return !found
	})
	return found
}

// commandName returns "" for an assignment and for a name that is computed.
func commandName(call *syntax.CallExpr) string {
	if len(call.Args) == 0 {
		return ""
	}
	return call.Args[0].Lit()
}

func mayEndScript(call *syntax.CallExpr) bool {
	switch commandName(call) {
	case "exit", "eval", "source", ".":
		return true
	case "exec": // without a program, it only redirects
		return len(call.Args) > 1
	}
	return false
}

// addGuard makes a shell notice the failure of a node that it would ignore.
func (edits *insertions) addGuard(script string, node syntax.Node) {
	switch node := node.(type) {
	case *syntax.Stmt:
		// A brace group must not follow a redirection, and a call of assize_need would change PIPESTATUS.
		call, isCall := node.Cmd.(*syntax.CallExpr)
		if !isCall || commandName(call) == "" || len(node.Redirs) > 0 && call.Pos().After(node.Redirs[0].Pos()) {
			return
		}
		text := script[call.Pos().Offset():call.End().Offset()]
		if !mayEndScript(call) && commandName(call) != "exec" && !strings.Contains(text, "PIPESTATUS") && !strings.Contains(text, "PATH=") {
			edits.wrapNode(call, "{ assize_need "+commandName(call)+" && :; ", "; }")
		}
	case *syntax.TestClause, *syntax.ArithmCmd: // set -e ignores these before bash 4.1
		edits.wrapNode(node, "{ ", " || false; }")
	case *syntax.CmdSubst:
		if len(node.Stmts) > 1 && !strings.Contains(script, "set +e") {
			at := int(node.Stmts[0].Pos().Offset())
			edits.wrap(at, at, "set -e; ", "")
		}
	}
}

// insertions are texts to add to a script, outer ones first.
type insertions []insertion

type insertion struct {
	offset int
	order  int // among those at one offset: inner ends, outer ends, outer starts, inner starts
	text   string
}

func (edits *insertions) wrap(start, end int, before, after string) {
	depth := len(*edits) + 1
	*edits = append(*edits, insertion{start, depth, before}, insertion{end, -depth, after})
}

func (edits *insertions) wrapNode(node syntax.Node, before, after string) {
	edits.wrap(int(node.Pos().Offset()), int(node.End().Offset()), before, after)
}

func (edits insertions) apply(script string) string {
	slices.SortFunc(edits, func(a, b insertion) int { return cmp.Or(a.offset-b.offset, a.order-b.order) })
	var out strings.Builder
	copied := 0
	for _, e := range edits {
		out.WriteString(script[copied:e.offset])
		out.WriteString(e.text)
		copied = e.offset
	}
	return out.String() + script[copied:]
}
