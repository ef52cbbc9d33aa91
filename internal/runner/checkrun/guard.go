package checkrun

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// needFunction defines a shell function that creates a trace file if a program is missing,
// for the cases that command_not_found_handle does not cover. The function keeps $?.
const needFunction = `assize_need() { set -- $? "$1"; command -v "$2" >/dev/null 2>&1 || : >"$assize_scratch/` + missingFile + `"; return $1; }; `

// addGuard adds shell code around a syntax node whose failure the shell would otherwise ignore.
func (edits *insertions) addGuard(script string, node syntax.Node, sh shell) {
	switch node := node.(type) {
	case *syntax.Stmt:
		edits.requirePrograms(script, node, sh)
	case *syntax.TestClause, *syntax.ArithmCmd: // set -e ignores [[ ]] and (( )) before bash 4.1
		if !sh.isCurrent {
			edits.wrapNode(node, "{ ", " || false; }")
		}
	case *syntax.CmdSubst:
		if !sh.isCurrent && len(node.Stmts) > 1 && !strings.Contains(script, "set +e") {
			at := int(node.Stmts[0].Pos().Offset())
			edits.wrap(at, at, "set -e; ", "")
		}
	}
}

// requirePrograms precedes a simple command with a test for each program whose absence the shell would not report.
func (edits *insertions) requirePrograms(script string, statement *syntax.Stmt, sh shell) {
	call, isCall := statement.Cmd.(*syntax.CallExpr)
	if !isCall || commandName(call) == "" || mayEndScript(call) || commandName(call) == "exec" {
		return
	}
	// Some commands get no check that their program exists. The check needs a brace group, which cannot follow a
	// redirection, and its call of assize_need would change PIPESTATUS.
	followsRedirection := len(statement.Redirs) > 0 && call.Pos().After(statement.Redirs[0].Pos())
	text := script[call.Pos().Offset():call.End().Offset()]
	if followsRedirection || strings.Contains(text, "PIPESTATUS") || strings.Contains(text, "PATH=") {
		return
	}

	programs := listLaunchedPrograms(call)
	// No shell calls command_not_found_handle for a program that is named by its path.
	if name := commandName(call); !sh.isCurrent || strings.Contains(name, "/") {
		programs = append(programs, name)
	}
	for _, program := range programs {
		edits.wrapNode(call, "{ assize_need "+program+" && :; ", "; }")
	}
}

// listLaunchedPrograms returns the programs that a call of find or xargs starts, if it spells out their names.
func listLaunchedPrograms(call *syntax.CallExpr) (programs []string) {
	var words []string
	for _, word := range call.Args[1:] {
		words = append(words, word.Lit()) // "" if the word is quoted or computed
	}
	switch path.Base(commandName(call)) {
	case "find":
		for i := 1; i < len(words); i++ {
			// With -execdir, a path is relative to each file's directory.
			if words[i-1] == "-exec" || words[i-1] == "-execdir" && !strings.Contains(words[i], "/") {
				programs = append(programs, words[i])
			}
		}
	case "xargs":
		programs = []string{findXargsProgram(words)}
	}
	return slices.DeleteFunc(programs, func(program string) bool { return program == "" || strings.ContainsAny(program, "{%") })
}

// findXargsProgram returns the program that xargs runs, which is the first word after its
// options. It returns "" if an unknown option might take a value.
func findXargsProgram(words []string) string {
	for i := 0; i < len(words); i++ {
		switch word := words[i]; {
		case !strings.HasPrefix(word, "-"):
			return word
		case strings.HasPrefix(word, "--"):
			if !strings.Contains(word, "=") && !slices.Contains([]string{"--", "--null", "--no-run-if-empty", "--verbose"}, word) {
				return ""
			}
		case strings.IndexAny(word, "adEIJLnPRSs") == len(word)-1: // the option's value is the next word
			i++
		}
	}
	return ""
}
