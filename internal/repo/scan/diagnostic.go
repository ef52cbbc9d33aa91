package scan

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Diagnostics returns the problems of a scan of files in the form of the tool's diagnostics.
// Those in configuration files quote their line; var files can hold secrets.
func Diagnostics(files fs.FS, problems []*problem.Error) []api.Diagnostic {
	var all []api.Diagnostic
	sources := map[string][]string{}
	for _, p := range problems {
		d := api.Diagnostic{Severity: api.SeverityError, Step: "init", Summary: p.Message, Detail: p.Hint}
		if cause, ok := errors.AsType[*hcl.Diagnostic](p); ok && cause.Subject != nil {
			d.Summary, d.Detail = cause.Summary, cause.Detail
			d.File, d.Line = cause.Subject.Filename, cause.Subject.Start.Line
			if _, read := sources[d.File]; !read && tfconfig.IsConfiguration(d.File) {
				data, _ := fs.ReadFile(files, d.File) // without it, there is no snippet
				sources[d.File] = strings.Split(string(data), "\n")
			}
			if lines := sources[d.File]; d.Line > 0 && d.Line <= len(lines) && strings.TrimSpace(lines[d.Line-1]) != "" {
				d.Snippet = fmt.Sprintf("%4d: %s", d.Line, strings.TrimRight(lines[d.Line-1], "\r"))
			}
		}
		all = append(all, d)
	}
	// Problems are sorted as text, which puts line 10 before line 9.
	slices.SortStableFunc(all, func(a, b api.Diagnostic) int {
		if a.File != b.File {
			return strings.Compare(a.File, b.File)
		}
		return a.Line - b.Line
	})
	return all
}
