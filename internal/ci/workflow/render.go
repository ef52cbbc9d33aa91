package workflow

import (
	"bytes"
	"embed"
	"encoding/json"
	"strings"
	"text/template"

	"github.com/assize-iac/assize/internal/support/problem"
)

//go:embed *.tmpl
var templates embed.FS

// A renderer executes the templates for one file.
type renderer struct {
	templates  *template.Template
	useAnchors bool
	anchors    map[string]bool // the YAML anchors that the file has defined
}

func newRenderer(useAnchors bool) *renderer {
	r := &renderer{useAnchors: useAnchors, anchors: map[string]bool{}}
	functions := template.FuncMap{
		"render": r.render, "step": r.renderStep, "sharedStep": r.renderSharedStep, "sharedValue": r.shareValue,
		"quote": quoteYAML, "scalar": formatScalar, "word": problem.ShellWord,
	}
	r.templates = template.Must(template.New("").Delims("<%", "%>").Funcs(functions).ParseFS(templates, "*.tmpl"))
	return r
}

// render executes a template, and indents all lines but the first.
func (r *renderer) render(name string, indent int, data any) (string, error) {
	var out bytes.Buffer
	err := r.templates.ExecuteTemplate(&out, name, data)
	return strings.ReplaceAll(strings.TrimSpace(out.String()), "\n", "\n"+strings.Repeat(" ", indent)), err
}

const stepIndent = 8

// renderStep returns an item of a GitHub job's steps.
func (r *renderer) renderStep(name string, data any) (string, error) {
	text, err := r.render(name, stepIndent, data)
	return "- " + text, err
}

// renderSharedStep returns a step that several jobs have. The first job defines it with a YAML anchor, and later jobs
// refer to that anchor.
func (r *renderer) renderSharedStep(anchor, name string, data any) (string, error) {
	text, err := r.render(name, stepIndent, data)
	return "- " + r.share(anchor, "\n"+strings.Repeat(" ", stepIndent), text), err
}

func (r *renderer) shareValue(anchor, value string) string { return r.share(anchor, " ", value) }

// share returns a YAML node with its anchor the first time it is used, and an alias of that anchor afterwards.
func (r *renderer) share(anchor, separator, node string) string {
	if !r.useAnchors {
		return node
	}
	if r.anchors[anchor] {
		return "*" + anchor
	}
	r.anchors[anchor] = true
	return "&" + anchor + separator + node
}

func quoteYAML(value any) (string, error) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return strings.TrimSpace(text.String()), err
}

// formatScalar quotes a command only if YAML would misread it.
func formatScalar(command string) (string, error) {
	if strings.ContainsAny(command, "#\t") || strings.Contains(command+" ", ": ") {
		return quoteYAML(command)
	}
	return command, nil
}
