package checkrun

import (
	"cmp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A shell can exit with 0 before it has run the scanner. For example, bash 3.2 does so after
// an unset variable if there is an exit trap. A check's script therefore creates these trace
// files as it runs, and passes only if they show that it reached its end.
const (
	finishedFile = "finished" // the script has run past its last line, or to an exit under a condition
	endingFile   = "ending"   // the script's last statement that runs a program has started
	leftFile     = "left"     // the script has ended itself, with exit or exec
)

// leaveTrace returns a shell redirection that creates the named trace file. Unlike a
// command, a redirection keeps $? and PIPESTATUS.
func leaveTrace(name string) string { return ` 8>"$assize_scratch/` + name + `"` }

// checkEndReached returns an error unless a script that exited with 0 has run to its end.
func (s checkScript) checkEndReached() error {
	if s.hasTrace(finishedFile) || s.hasTrace(endingFile) && s.hasTrace(leftFile) {
		return nil
	}
	return problem.New(api.Invalid, "the command exited with code 0 before its end, so it may not have checked anything").
		WithHint("resolve any error that it printed; to skip the rest on purpose, write a condition in the command itself, such as test -f FILE || exit 0")
}

// addTraces returns the script with redirections that record whether it reached its end. For a shell other than bash
// 4.4 or later, it also adds guards against the failures that the shell would ignore. Line numbers stay the same.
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
		isTrap := isFunction && isTrapHandler(script, file, function) // a trap handler also runs after a failure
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
			default:
				edits.addGuard(script, node, sh)
			}
			return true
		})
	}
	return edits.apply(script) + finish
}

// findConditionalExits returns the exits with which a statement skips the rest of the script on purpose,
// as in "test -f Dockerfile || exit 0".
func findConditionalExits(statement *syntax.Stmt) (exits []*syntax.CallExpr) {
	if statement.Background {
		return nil
	}
	switch command := statement.Cmd.(type) {
	case *syntax.Block:
		for _, inner := range command.Stmts {
			exits = append(exits, findConditionalExits(inner)...)
		}
	case *syntax.BinaryCmd:
		if !isPipeline(command) {
			exits = append(findConditionalExits(command.X), findExits(command.Y)...)
		}
	case *syntax.IfClause, *syntax.CaseClause, *syntax.WhileClause, *syntax.ForClause:
		exits = findExits(command)
	}
	return exits
}

// findExits returns the exit commands below a syntax node that end the whole script. It
// skips an exit in a subshell, which ends only the subshell.
func findExits(root syntax.Node) (exits []*syntax.CallExpr) {
	syntax.Walk(root, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.Subshell, *syntax.CmdSubst, *syntax.ProcSubst, *syntax.FuncDecl:
			return false
		case *syntax.Stmt:
			return !node.Background
		case *syntax.BinaryCmd:
			return !isPipeline(node)
		case *syntax.CallExpr:
			if commandName(node) == "exit" {
				exits = append(exits, node)
			}
		}
		return true
	})
	return exits
}

func isPipeline(c *syntax.BinaryCmd) bool { return c.Op == syntax.Pipe || c.Op == syntax.PipeAll }

// containsNode reports whether a node of type N below root satisfies match.
func containsNode[N syntax.Node](root syntax.Node, match func(N) bool) (found bool) {
	syntax.Walk(root, func(node syntax.Node) bool {
		if typed, ok := node.(N); ok && match(typed) {
			found = true
		}
		return !found
	})
	return found
}

func isTrapHandler(script string, file *syntax.File, function *syntax.FuncDecl) bool {
	return function.Name != nil && containsNode(file, func(call *syntax.CallExpr) bool {
		return commandName(call) == "trap" && strings.Contains(script[call.Pos().Offset():call.End().Offset()], function.Name.Value)
	})
}

// findEnding returns the index of the last statement that does more than print or exit. In
// "scan && exit 0; echo failed; exit 1", that is the first statement.
func findEnding(statements []*syntax.Stmt) int {
	for i, s := range slices.Backward(statements) {
		call, isCall := s.Cmd.(*syntax.CallExpr)
		if !isCall || !slices.Contains([]string{"echo", "printf", "exit"}, commandName(call)) || hasSubstitution(s) {
			return i
		}
	}
	return len(statements) - 1
}

func hasSubstitution(s *syntax.Stmt) bool {
	return containsNode(s, func(*syntax.CmdSubst) bool { return true })
}

// commandName returns the name of the program that a simple command runs. It returns "" for
// an assignment and for a name that is computed.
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
	case "exec": // exec without a program only redirects
		return len(call.Args) > 1
	}
	return false
}

// insertions are texts to add to a script. The texts around an outer syntax node must be
// added before the texts around an inner node.
type insertions []insertion

type insertion struct {
	offset int
	order  int // the order at equal offsets: inner ends, outer ends, outer starts, inner starts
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
