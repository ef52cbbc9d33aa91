package cueengine

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/build"
	"cuelang.org/go/cue/cuecontext"
	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Rule is one file of a policy. Each is evaluated separately.
type Rule struct {
	Name string // name in findings: the file's name without .cue
	Path string // the file's path as the user gave it, for source positions
	Self string // the file's name in notes, distinct from the policy's other files
	data []byte
	file *ast.File // for syntactic analysis; evaluation recompiles data

	sources map[ast.Node]ast.Node // the source of each identifier's target

	// These flags let evaluation skip costly checks of every value when the policy's text makes the checks unnecessary.
	hasHelpers   bool // the file has hidden fields or definitions
	countsFields bool // the file imports package struct, so it may use MinFields or MaxFields
}

// Load reads and validates every file of a policy. Evaluation also calls it, so that an empty file
// cannot pass if the caller skipped the check.
func Load(src policy.Source) ([]Rule, error) {
	if len(src.Files) == 0 {
		return nil, problem.New(api.Invalid, "policy %s has no .cue file", src.Path).
			WithHint("name a .cue file, or a directory of them")
	}
	var rules []Rule
	for _, f := range src.Files {
		r := Rule{Name: strings.TrimSuffix(filepath.ToSlash(f.Name), ".cue"), Path: rulePath(src, f), data: f.Data}
		r.Self = r.Path
		if len(src.Files) == 1 {
			r.Name, r.Self = path.Base(r.Name), "the policy"
		}
		if err := r.checkSource(); err != nil {
			return nil, err
		}
		rules = append(rules, r)
	}
	return rules, nil
}

// rulePath returns the file's path as the user would name it: the policy's own when the policy is that
// file. That makes positions clickable.
func rulePath(src policy.Source, f policy.File) string {
	named := filepath.ToSlash(src.Path)
	if len(src.Files) == 1 && (path.Ext(named) == ".cue" || path.Base(named) == path.Base(f.Name)) {
		return src.Path
	}
	return path.Join(named, f.Name)
}

// checkSource parses and compiles r. It rejects files that would hold vacuously or depend on more than
// their own content.
func (r *Rule) checkSource() error {
	// An empty file unifies with every plan (docs/concepts/policy.md#outcomes).
	if len(strings.TrimSpace(string(r.data))) == 0 {
		return r.unusableError(token.NoPos, "the file is empty").WithHint("an empty file is satisfied by every plan; write a rule, or leave the policy out")
	}
	file, err := parser.ParseFile(r.Path, r.data, parser.ParseComments)
	if err != nil {
		return r.syntaxError(err)
	}
	r.file = file
	for _, check := range []func() *problem.Error{r.checkPackage, r.checkImports, r.checkAttributes, r.checkRegexps, r.checkContent} {
		if err := check(); err != nil {
			return err
		}
	}
	if err := r.compileSource(); err != nil {
		return err
	}
	r.sources = referenceOrigins(r.file) // only compilation resolves the identifiers
	for name := range r.mentionedNames() {
		r.hasHelpers = r.hasHelpers || name != "_" && !isPublic(name)
		r.countsFields = r.countsFields || name == "struct"
	}
	if err := r.checkMatchers(); err != nil {
		return err
	}
	return nil
}

// checkImports allows the CUE standard library without its tool packages, which describe commands,
// files and requests and cannot constrain a plan (docs/concepts/policy.md#unsupported-cue).
func (r *Rule) checkImports() *problem.Error {
	for spec := range r.file.ImportSpecs() {
		name, err := literal.Unquote(spec.Path.Value)
		first, _, _ := strings.Cut(name, "/")
		if err != nil || first == "tool" || strings.ContainsAny(first, ".:@") {
			return r.unusableError(spec.Pos(), "import %s is outside the CUE standard library", spec.Path.Value).
				WithHint(`a policy may import only the standard library, such as "list", "strings" and "regexp"`)
		}
	}
	return nil
}

// checkAttributes rejects attributes that would make the verdict depend on more than the file
// (embed, extern), on another language (experiment), or that mark the file as conditional, which is
// unsupported.
func (r *Rule) checkAttributes() (bad *problem.Error) {
	ast.Walk(r.file, func(n ast.Node) bool {
		if a, ok := n.(*ast.Attribute); ok && bad == nil {
			name, _, _ := strings.Cut(strings.TrimPrefix(a.Text, "@"), "(")
			if slices.Contains([]string{"embed", "extern", "experiment", "if", "ignore"}, name) {
				bad = r.unusableError(a.Pos(), "the attribute @%s is not allowed in a policy", name).
					WithHint("a policy depends on nothing but its own text; remove @%s", name)
			}
		}
		return true
	}, nil)
	return bad
}

// checkRegexps compiles every literal regular expression. CUE does so only when a value reaches it,
// which may be months later.
func (r *Rule) checkRegexps() (bad *problem.Error) {
	check := func(op token.Token, x ast.Expr) {
		lit, ok := x.(*ast.BasicLit)
		if !ok || (op != token.MAT && op != token.NMAT) || bad != nil {
			return
		}
		text, err := literal.Unquote(lit.Value)
		if err != nil {
			return // the CUE compiler reports a malformed literal with a better error
		}
		if _, err := regexp.Compile(text); err != nil {
			bad = r.unusableError(lit.Pos(), "%v", err).WithHint("regular expressions are RE2: https://github.com/google/re2/wiki/Syntax")
		}
	}
	ast.Walk(r.file, func(n ast.Node) bool {
		switch x := n.(type) {
		case *ast.UnaryExpr:
			check(x.Op, x.X)
		case *ast.BinaryExpr:
			check(x.Op, x.Y)
		}
		return true
	}, nil)
	return bad
}

// compileSource reports compile errors, such as undefined references. It does not evaluate, since a valid
// policy may fail without a plan.
func (r *Rule) compileSource() error {
	instance := build.NewContext().NewInstance(r.Path, nil)
	if err := instance.AddSyntax(r.file); err != nil {
		return r.syntaxError(err)
	}
	cuecontext.New().BuildInstance(instance)
	if instance.Err != nil {
		return r.syntaxError(instance.Err)
	}
	return nil
}

// Value builds the policy in ctx.
func (r *Rule) Value(ctx *cue.Context) cue.Value {
	return ctx.CompileBytes(r.data, cue.Filename(r.Path))
}

// syntaxError reports the first parser or compiler error; later ones usually have the same cause. No
// plan is loaded yet, so the message cannot quote one.
func (r *Rule) syntaxError(err error) *problem.Error {
	first := errors.Errors(err)[0]
	pos := token.NoPos
	if all := errors.Positions(first); len(all) > 0 {
		pos = all[0]
	}
	text := errors.StringWithConfig(first, &errors.Config{OmitPath: true})
	bad := r.unusableError(pos, "it does not compile: %s", text)
	if strings.HasPrefix(text, "reference ") {
		return bad.WithHint("a guard can read only fields of its own struct: write the field beside it, as in action: string")
	}
	return bad
}

// unusableError returns an error that blames the policy, with a position.
func (r *Rule) unusableError(pos token.Pos, format string, args ...any) *problem.Error {
	bad := problem.New(api.Invalid, format, args...)
	bad.Message = "policy " + r.Path + " cannot be used: " + bad.Message
	if pos.IsValid() {
		bad.Message += " (" + Position(pos) + ")"
	}
	return bad
}

// Position formats a position as CUE does under an error.
func Position(pos token.Pos) string {
	at := pos.Position()
	if !at.IsValid() {
		return at.Filename
	}
	return fmt.Sprintf("%s:%d:%d", at.Filename, at.Line, at.Column)
}
