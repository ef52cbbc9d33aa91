package partial

import (
	"bytes"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Files gives file functions their results and records their arguments. Paths are as the configuration writes them, and
// may contain [Hole] for unknown parts.
type Files interface {
	// Use records a read of a file, or of the matches of a glob in a directory.
	Use(name, glob string, at hcl.Range)
	// Abs makes a path absolute.
	Abs(name string) string
	// Read returns the content of a file, if it is available.
	Read(name string) (string, bool)
	// Exists reports whether a file is available.
	Exists(name string) bool
	// Glob returns the matching files relative to dir, if they can be listed.
	Glob(dir, glob string) ([]string, bool)
	// Candidates returns the files that a partly unknown path may name.
	Candidates(name string) []string
}

// fileFunctions maps the functions that can read files to their arity.
var fileFunctions = map[string]int{
	"file": 1, "filebase64": 1, "filebase64sha256": 1, "filebase64sha512": 1, "fileexists": 1, "filemd5": 1,
	"filesha1": 1, "filesha256": 1, "filesha512": 1, "fileset": 2, "templatefile": 2, "templatestring": 2,
}

var fileCall = lazy.Regexp(`file(?:base64\w*|exists|md5|sha\d+|set)?\s*(?:\(|/[*/]|#)`)

// MayReadFiles reports whether source text may call a file function.
func MayReadFiles(source []byte) bool {
	return fileCall().Match(source) || bytes.Contains(source, []byte("templatestring"))
}

// templateMayReadFiles is MayReadFiles for the interpolations and directives of a
// template only: prose such as "the file (PDF)" must not cause a slow parse.
func templateMayReadFiles(text string) bool {
	for {
		before, rest, ok := strings.Cut(text, "{")
		if !ok {
			return false
		}
		text = rest
		if !strings.HasSuffix(before, "$") && !strings.HasSuffix(before, "%") {
			continue
		}
		body, _, _ := strings.Cut(rest, "}")
		if strings.ContainsAny(body, `"{<#/`) { // the first "}" may not end the interpolation
			return MayReadFiles([]byte(rest))
		}
		if MayReadFiles([]byte(body)) {
			return true
		}
	}
}

func (s Scope) callFile(function string, args []cty.Value, at hcl.Range) cty.Value {
	name := stringPattern(args[0])
	switch {
	case s.Files == nil:
		return unknown
	case args[0].IsNull(), name == "" && function != "fileset":
		return s.failureValue()
	case function == "templatestring":
		return s.renderTemplate(name, args[1], at)
	case function == "fileset":
		return s.evalFileset(name, stringPattern(args[1]), at)
	}
	s.Files.Use(name, "", at)
	// A missing file is unknown, not an error: a hook may create it before the plan.
	switch function {
	case "fileexists":
		if s.Files.Exists(name) {
			return cty.True
		}
	case "file":
		if text, ok := s.Files.Read(name); ok && len(text) <= textMax {
			return cty.StringVal(text)
		}
	case "templatefile":
		if text, ok := s.Files.Read(name); ok {
			return s.renderTemplate(text, args[1], at)
		}
		for _, candidate := range s.Files.Candidates(name) {
			if text, ok := s.Files.Read(candidate); ok && templateMayReadFiles(text) {
				s.renderTemplate(text, args[1], at)
			}
		}
	}
	return unknown
}

func (s Scope) evalFileset(dir, glob string, at hcl.Range) cty.Value {
	if dir == "" {
		dir = "."
	}
	s.Files.Use(dir, glob, at)
	// In a glob, OpenTofu reads [!x] as a negation and Terraform as "!" or "x", so record both readings.
	literal := strings.ReplaceAll(glob, "[!", `[\!`)
	if literal != glob {
		s.Files.Use(dir, literal, at)
	}
	if strings.Contains(dir+glob, Hole) {
		return unknown
	}
	names, ok := s.Files.Glob(dir, glob)
	if ok && literal != glob {
		others, listed := s.Files.Glob(dir, literal)
		ok = listed && slices.Equal(names, others)
	}
	if !ok {
		return unknown
	}
	if len(names) == 0 {
		return cty.SetValEmpty(cty.String)
	}
	values := make([]cty.Value, len(names))
	for i, name := range names {
		values[i] = cty.StringVal(name)
	}
	return cty.SetVal(values)
}

// renderTemplate evaluates a template. Reads inside it are reported at the outer call.
func (s Scope) renderTemplate(text string, vars cty.Value, at hcl.Range) cty.Value {
	s.Spend(100 + len(text)/unitBytes)
	if s.Exhausted() {
		if s.templates[text] || len(s.templates) > sizeMax {
			return unknown
		}
		if s.templates == nil {
			s.templates = map[string]bool{}
		}
		s.templates[text], vars = true, unknown
	}
	template := tfconfig.ParseTemplate(text, at.Filename, at.Start)
	if template == nil {
		if templateMayReadFiles(text) {
			s.Files.Use(Hole, "", at)
		}
		return unknown
	}
	s.Names, s.Files, s.bound = templateVars{vars}, calledAt{s.Files, at}, nil
	return s.Eval(template)
}

type templateVars struct{ cty.Value }

func (t templateVars) Resolve(names []string) (cty.Value, int) {
	return indexCollection(t.Value, cty.StringVal(names[0])), 1
}

type calledAt struct {
	Files
	at hcl.Range
}

func (c calledAt) Use(name, glob string, _ hcl.Range) { c.Files.Use(name, glob, c.at) }
