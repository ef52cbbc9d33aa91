package graph

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // for the parts of the page
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

//go:embed page.html
var pageHTML string

//go:embed page.css
var pageCSS string

//go:embed page.js
var pageJS string

// HTML writes a self-contained page with an interactive graph. Its content security policy allows only
// its own script and no network access. Without scripts it shows a list of the waves.
func HTML(w io.Writer, p Picture, _ page.Options) error {
	out, err := p.executeTemplate("page")
	if err == nil {
		_, err = w.Write(page.DisarmXML(out))
	}
	return err
}

// Fragment returns the picture for a page that also loads [Script] and [Style]. That page
// can annotate a stack with an element that has data-stack="KEY" and optionally data-status,
// data-tone (a CSS class) and data-url. They are read again on each "refreshed" event.
func Fragment(p Picture) (template.HTML, error) {
	out, err := p.executeTemplate("graph")
	return template.HTML(out), err
}

// Script returns the JavaScript of a [Fragment].
func Script() string { return pageJS }

// Style returns the CSS of a [Fragment].
func Style() string { return pageCSS }

func (p Picture) executeTemplate(name string) ([]byte, error) {
	data := p.pageData()
	text, err := json.Marshal(data) // Marshal escapes < and >, so no stack name can close the HTML element that holds the JSON
	if err != nil {
		return nil, fmt.Errorf("encoding the graph: %w", err)
	}
	t, err := template.New("page").Parse(pageHTML)
	if err != nil {
		return nil, fmt.Errorf("parsing the page template: %w", err)
	}
	var b bytes.Buffer
	err = t.ExecuteTemplate(&b, name, map[string]any{
		"Title":    data.Title,
		"Columns":  data.Columns,
		"Nodes":    data.Nodes,
		"Warnings": data.Warnings,
		"Data":     template.JS(page.Inert(text)),
		"CSS":      template.CSS(pageCSS),
		"JS":       template.JS(pageJS),
		"Policy":   "default-src 'none'; base-uri 'none'; form-action 'none'; style-src '" + hashOf(pageCSS) + "'; script-src '" + hashOf(pageJS) + "'",
	})
	if err != nil {
		return nil, fmt.Errorf("writing the page: %w", err)
	}
	return b.Bytes(), nil
}

// hashOf returns the hash by which a content security policy allows one text.
func hashOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// The page's data, with all text escaped for display. It is not a public interface: only the embedded
// script reads it.
type (
	pageData struct {
		Title    string       `json:"title"`
		Compared bool         `json:"compared"` // the affected stacks are known
		Columns  []pageColumn `json:"columns"`
		Nodes    []pageNode   `json:"nodes"`
		Edges    [][3]int     `json:"edges"` // each edge as the indices of its two nodes and of its kind in Kinds
		Tracks   [][]int      `json:"tracks"`
		Kinds    []string     `json:"kinds"`
		Warnings []string     `json:"warnings"`
	}
	pageColumn struct {
		Title string `json:"title"`
		Nodes []int  `json:"nodes"` // the indices of the column's nodes, from top to bottom
	}
	pageNode struct {
		Name    string      `json:"name"`
		Kind    string      `json:"kind"` // the kind of node: "stack", "absent" or "module"
		Note    string      `json:"note,omitempty"`
		Reasons string      `json:"reasons,omitempty"` // why the node is affected, if it is
		Why     [][2]string `json:"why,omitempty"`     // why the node is affected, as pairs of a reason and its source
		Facts   [][2]string `json:"facts,omitempty"`
	}
)

func (p Picture) pageData() pageData {
	nodes, arrows := p.buildNodes()
	d := pageData{
		Title: "Stacks", Compared: p.Affected != nil, Columns: p.buildColumns(nodes, arrows), Nodes: []pageNode{}, Edges: [][3]int{},
		Kinds: []string{string(api.DependsOn), string(api.ReadsState), string(api.UsesModule), string(probable)}, Warnings: []string{},
	}
	if p.Graph.Repo != "" {
		d.Title = "Stacks of " + page.Visible(p.Graph.Repo)
	}
	d.Tracks = layOut(d.Columns, len(nodes), arrows)
	for _, n := range nodes {
		d.Nodes = append(d.Nodes, n.pageNode())
	}
	kinds := map[api.EdgeKind]int{api.DependsOn: 0, api.ReadsState: 1, api.UsesModule: 2, probable: 3}
	for _, a := range arrows {
		d.Edges = append(d.Edges, [3]int{a.from, a.to, kinds[a.kind]})
	}
	warnings := p.Graph.Warnings
	if p.Affected != nil {
		warnings = p.Affected.Warnings
	}
	for _, warning := range warnings {
		d.Warnings = append(d.Warnings, page.Visible(warning))
	}
	return d
}

func (n node) pageNode() pageNode {
	d := pageNode{Name: n.name, Kind: "stack", Note: n.note(), Reasons: n.describeReasons()}
	if n.why != nil {
		for _, v := range n.why.Via {
			d.Why = append(d.Why, [2]string{string(v.Reason), page.Visible(v.From)})
		}
	}
	fact := func(name, value string) {
		if value != "" {
			d.Facts = append(d.Facts, [2]string{name, page.Visible(value)})
		}
	}
	if n.module != nil {
		d.Kind = "module"
		fact("ref", n.module.Ref)
		return d
	}
	s := n.stack
	if s.External || s.Unknown {
		d.Kind = "absent"
	}
	fact("environment", s.Environment)
	fact("workspace", s.Workspace)
	fact("tool", s.Tool)
	fact("version", s.ToolVersion)
	if s.State != nil {
		fact("state", s.State.Type+" "+s.State.ID)
	}
	fact("declared in", s.Position)
	return d
}
