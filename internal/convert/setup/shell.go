package setup

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// splitScript returns the text of each statement of a shell script, and cuts the statements further at the given
// operators. Comments are dropped, and compound commands such as if stay whole. ok is false if the script is invalid.
func splitScript(script string, operators ...syntax.BinCmdOperator) (commands []string, ok bool) {
	script = joinLines(script)
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return nil, false
	}
	add := func(from, to syntax.Pos) {
		text := script[from.Offset():to.Offset()]
		commands = append(commands, strings.TrimSpace(strings.TrimSuffix(text, ";")))
	}
	for _, statement := range file.Stmts {
		start := statement.Pos()
		for _, join := range listJoins(statement) {
			if slices.Contains(operators, join.Op) {
				add(start, join.OpPos)
				start = join.Y.Pos()
			}
		}
		add(start, statement.End())
	}
	return commands, true
}

// listJoins returns the operators that join a statement's commands, such as && and |, from left to right.
func listJoins(statement *syntax.Stmt) []*syntax.BinaryCmd {
	join, ok := statement.Cmd.(*syntax.BinaryCmd)
	if !ok {
		return nil
	}
	return slices.Concat(listJoins(join.X), []*syntax.BinaryCmd{join}, listJoins(join.Y))
}

// splitPipelines is [splitScript] for all operators, so that no command of the result is joined to another.
func splitPipelines(script string) (commands []string, ok bool) {
	return splitScript(script, syntax.AndStmt, syntax.OrStmt, syntax.Pipe, syntax.PipeAll)
}

func joinLines(script string) string {
	return strings.NewReplacer("\\\r\n", " ", "\\\n", " ", "\t", " ").Replace(script)
}
