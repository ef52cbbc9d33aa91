package report

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// InRepository reports whether a diagnostic has a position that a forge can show. A forge cannot show a position in a
// downloaded module or a generated file.
func InRepository(d api.Diagnostic) bool {
	return d.File != "" && d.Line > 0 &&
		!slices.ContainsFunc(strings.Split(d.File, "/"), func(name string) bool { return name == ".terraform" || name == ".assize" })
}

// AnnotationText returns the body of a diagnostic's annotation.
func AnnotationText(d api.Diagnostic) string { return strings.Join(DiagnosticLines(d), "\n") }

// DiagnosticAnnotations returns a workflow command for each diagnostic.
func DiagnosticAnnotations(diagnostics []api.Diagnostic) string {
	var b strings.Builder
	for _, d := range diagnostics {
		kind := "warning"
		if d.Severity == api.SeverityError {
			kind = "error"
		}
		if !InRepository(d) {
			b.WriteString(page.Annotation(kind, d.Summary, AnnotationText(d)))
		} else {
			b.WriteString(page.FileAnnotation(kind, d.File, d.Line, d.Summary, AnnotationText(d)))
		}
	}
	return b.String()
}
