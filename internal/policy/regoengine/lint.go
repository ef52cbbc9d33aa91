package regoengine

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"

	"github.com/assize-iac/assize/internal/policy"
)

// patternOperand returns the index of a built-in's regular expression operand. It omits the built-ins that take a
// template of patterns, whose errors are found only during evaluation.
func patternOperand(builtin string) (int, bool) {
	switch builtin {
	case "regex.match", "regex.split", "regex.find_n", "regex.find_all_string_submatch_n", "re_match":
		return 0, true
	case "regex.replace":
		return 1, true
	}
	return 0, false
}

// literalPatterns refuses regular expressions that cannot be compiled, such as
// those with look-ahead, which RE2 lacks. In conftest the built-in fails, the
// rule is undefined, and the plan passes. Evaluation would find them too, but
// only with a plan that gets there.
func literalPatterns(c *ast.Compiler) (err error) {
	for _, file := range slices.Sorted(maps.Keys(c.Modules)) {
		ast.WalkExprs(c.Modules[file], func(e *ast.Expr) bool {
			i, ok := patternOperand(e.Operator().String())
			if !ok || err != nil || e.Operand(i) == nil {
				return err != nil
			}
			pattern, ok := e.Operand(i).Value.(ast.String)
			if !ok {
				return false
			}
			if _, bad := regexp.Compile(string(pattern)); bad != nil {
				err = evaluationError("%v (%s)", bad, formatPosition(e.Location)).
					WithHint("regular expressions are RE2: no look-around, no back-references")
			}
			return err != nil
		})
	}
	return err
}

// fileAccess refuses conftest's ways of reading files and file names outside of
// tests: a verdict must not depend on where a plan is.
func fileAccess(c *ast.Compiler) (err error) {
	fileInfo := ast.MustParseRef("data.conftest.file")
	for _, file := range slices.Sorted(maps.Keys(c.Modules)) {
		ast.WalkRefs(c.Modules[file], func(r ast.Ref) bool {
			switch name, _ := r[0].Value.(ast.Var); {
			case err != nil:
			case r.HasPrefix(fileInfo):
				err = evaluationError("data.conftest.file is not available (%s)", formatPosition(r[0].Location)).
					WithHint("a verdict cannot depend on the plan's location; change the policy to read another key of data, and pass that with --data")
			case (name == parseFileName || name == parseCombined) && !policy.IsRegoTest(file):
				err = evaluationError("%s is not allowed (%s)", name, formatPosition(r[0].Location)).
					WithHint("only tests can read files; pass the file with --data")
			}
			return err != nil
		})
	}
	return err
}

// strictNotes returns the diagnostics of OPA's strict mode as notes: unused imports and variables,
// which are often typos. They are not errors, because conftest accepts them and most conftest policies
// have some.
func strictNotes(remarks ast.Errors) []string {
	var notes []string
	for _, e := range remarks {
		notes = append(notes, policy.StrictNotePrefix+strings.TrimSpace(e.Message)+" ("+formatPosition(e.Location)+")")
	}
	return capList(dedupeNames(notes), policy.StrictNotePrefix+"%d more")
}

// capList returns at most maxShown items, then the number of others in format.
func capList(items []string, format string) []string {
	if len(items) <= maxShown {
		return items
	}
	return append(items[:maxShown:maxShown], fmt.Sprintf(format, len(items)-maxShown))
}
