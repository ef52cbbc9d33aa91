package supplement_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/tfconfig"
)

type files = map[string][]byte

func ignoring(entries string) []byte {
	return []byte("resource \"a\" \"b\" {\n  lifecycle { ignore_changes = " + entries + " }\n}\n")
}

func withJSONLifecycle(block string) []byte {
	return []byte(`{"resource": {"a": {"b": {"lifecycle": ` + block + `}}}}`)
}

// decodeDrift returns a plan that has found an outside change of one object, and changes nothing. Its supplement has
// the ignore_changes of sources.
func decodeDrift(t *testing.T, address, stored, actual string, sources tfconfig.Sources) *plan.Plan {
	t.Helper()
	action := "update"
	if actual == "null" {
		action = "delete"
	}
	p, err := plan.Decode(fmt.Appendf(nil, `{"format_version": "1.2", "resource_changes": [], "resource_drift": [
		{"address": %q, "mode": "managed", "change": {"actions": [%q], "before": %s, "after": %s}}]}`, address, action, stored, actual))
	if err != nil {
		t.Fatal(err)
	}
	p.Supplement.Ignored = supplement.Ignored(p, sources)
	return p
}

func listAttributes(all []api.Drift) string {
	var names []string
	for _, d := range all {
		names = append(names, cmp.Or(strings.Join(d.Attributes, " "), d.Action))
	}
	return strings.Join(names, "; ")
}

func expectDrift(t *testing.T, p *plan.Plan, drift, ignored string) {
	t.Helper()
	if got := listAttributes(p.Drift()); got != drift {
		t.Errorf("the drift is %q, want %q", got, drift)
	}
	if got := listAttributes(p.IgnoredChanges()); got != ignored {
		t.Errorf("the ignored changes are %q, want %q", got, ignored)
	}
}

func TestIgnoredPaths(t *testing.T) {
	t.Parallel()
	const spec = `{"spec": [{"replicas": 2, "image": "a"}]}`
	const tagged = `{"tags": {"Name": "a"}, "tags_all": {"Name": "a", "Owner": "o"}}`
	for name, tt := range map[string]struct {
		entries, stored, actual string
		drift, ignored          string
	}{
		"an attribute":       {entries: "[n]", stored: `{"n": 1, "m": 1}`, actual: `{"n": 2, "m": 2}`, drift: "m", ignored: "n"},
		"a similar name":     {entries: "[n]", stored: `{"nn": 1}`, actual: `{"nn": 2}`, drift: "nn"},
		"an entry in quotes": {entries: `["n"]`, stored: `{"n": 1}`, actual: `{"n": 2}`, ignored: "n"},
		"a repeated entry":   {entries: "[n, n]", stored: `{"n": 1}`, actual: `{"n": 2}`, ignored: "n"},
		"all":                {entries: "all", stored: `{"n": 1, "t": null}`, actual: `{"n": 2, "t": {"k": "v"}}`, ignored: "n t.k"},
		"all, and a delete":  {entries: "all", stored: `{"n": 1}`, actual: "null", drift: "delete"},
		"a refresh's noise":  {entries: "[t]", stored: `{"t": null}`, actual: `{"t": {}}`},

		"a nested attribute": {entries: "[spec[0].replicas]", stored: spec, actual: `{"spec": [{"replicas": 5, "image": "a"}]}`, ignored: "spec[0].replicas"},
		"a legacy index":     {entries: "[spec.0.replicas]", stored: spec, actual: `{"spec": [{"replicas": 5, "image": "a"}]}`, ignored: "spec[0].replicas"},
		"its neighbour":      {entries: "[spec[0].replicas]", stored: spec, actual: `{"spec": [{"replicas": 2, "image": "b"}]}`, drift: "spec"},
		"both": {
			entries: "[spec[0].replicas]", stored: spec, actual: `{"spec": [{"replicas": 5, "image": "b"}]}`,
			drift: "spec", ignored: "spec[0].replicas",
		},
		"another element": {entries: "[l[0]]", stored: `{"l": [1, 1]}`, actual: `{"l": [2, 2]}`, drift: "l", ignored: "l[0]"},
		"a removed block": {entries: "[spec[0].replicas]", stored: spec, actual: `{"spec": []}`, drift: "spec", ignored: "spec[0].replicas"},

		"a new key":     {entries: `[t["a.b/c"]]`, stored: `{"t": null}`, actual: `{"t": {"a.b/c": "v"}}`, ignored: `t["a.b/c"]`},
		"a removed key": {entries: "[t.k]", stored: `{"t": {"k": "v"}}`, actual: `{"t": null}`, ignored: "t.k"},
		"a key named *": {entries: `[t["*"]]`, stored: `{"t": {}}`, actual: `{"t": {"*": "v", "k": "v"}}`, drift: "t.k", ignored: `t["*"]`},
		"a nested key":  {entries: `[m[0].t["k"]]`, stored: `{"m": [{"t": null}]}`, actual: `{"m": [{"t": {"k": "v"}}]}`, ignored: "m[0].t.k"},

		"a tag and its copy": {
			entries: `[tags["Scan"]]`, stored: tagged,
			actual: `{"tags": {"Name": "b", "Scan": "s"}, "tags_all": {"Name": "b", "Owner": "o", "Scan": "s"}}`,
			drift:  "tags.Name tags_all.Name", ignored: "tags.Scan tags_all.Scan",
		},
		"all tags, but not a default tag": {
			entries: "[tags]", stored: tagged, actual: `{"tags": {"Name": "b"}, "tags_all": {"Name": "b"}}`,
			drift: "tags_all.Owner", ignored: "tags.Name tags_all.Name",
		},
		"a label's copy": {
			entries: `[labels["k"]]`, stored: `{"labels": {}, "effective_labels": {}}`, actual: `{"labels": {}, "effective_labels": {"k": "v"}}`,
			ignored: "effective_labels.k",
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := decodeDrift(t, "a.b", tt.stored, tt.actual, tfconfig.Sources{"": {"main.tf": ignoring(tt.entries)}})
			expectDrift(t, p, tt.drift, tt.ignored)
		})
	}
}

func TestIgnoredInFiles(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		tool           string
		files          files
		drift, ignored string
	}{
		"no block":       {files: files{"main.tf": nil}, drift: "m n"},
		"JSON":           {files: files{"main.tf.json": withJSONLifecycle(`{"ignore_changes": ["n", "l[0].x"]}`)}, drift: "m", ignored: "n"},
		"JSON with all":  {files: files{"main.tf.json": withJSONLifecycle(`{"ignore_changes": "all"}`)}, ignored: "m n"},
		"JSON in a list": {files: files{"main.tf.json": withJSONLifecycle(`[{"ignore_changes": ["n"]}]`)}, drift: "m", ignored: "n"},

		"an override":         {files: files{"z.tf": ignoring("[n]"), "override.tf": ignoring("[m]")}, drift: "n", ignored: "m"},
		"the last override":   {files: files{"a_override.tf": ignoring("[n]"), "b_override.tf": ignoring("[m]")}, drift: "n", ignored: "m"},
		"an empty override":   {files: files{"main.tf": ignoring("[n]"), "override.tf": ignoring("[]")}, drift: "m", ignored: "n"},
		"an override of all":  {files: files{"main.tf": ignoring("all"), "override.tf": ignoring("[m]")}, ignored: "m n"},
		"a file for OpenTofu": {tool: "tofu", files: files{"main.tf": ignoring("[n]"), "main.tofu": ignoring("[m]")}, drift: "n", ignored: "m"},
		"the same, Terraform": {tool: "terraform", files: files{"main.tf": ignoring("[n]"), "main.tofu": ignoring("[m]")}, drift: "m", ignored: "n"},
	} {
		t.Run(name, func(t *testing.T) {
			sources := tfconfig.Loaded(tfconfig.Sources{"": tt.files}, tt.tool)
			expectDrift(t, decodeDrift(t, "a.b", `{"n": 1, "m": 1}`, `{"n": 2, "m": 2}`, sources), tt.drift, tt.ignored)
		})
	}
}

func TestIgnoredInModules(t *testing.T) {
	t.Parallel()
	sources := tfconfig.Sources{"": {"main.tf": ignoring("[m]")}, "x.y": {"main.tf": ignoring("[n]")}}
	expectDrift(t, decodeDrift(t, `module.x["a.b"].module.y.a.b[0]`, `{"n": 1, "m": 1}`, `{"n": 2, "m": 2}`, sources), "m", "n")
}

func TestComparisonIgnoresOnlyWholeAttributes(t *testing.T) {
	t.Parallel()
	p := &plan.Plan{Changes: []plan.Change{{Address: "a.b", Action: plan.Delete}}}
	blocks := supplement.TraceBlocks(p, tfconfig.Sources{"": {"main.tf": ignoring("[size, tags.a]")}})
	if got := blocks["a.b"].Ignored; !slices.Equal(got, []string{"size"}) {
		t.Errorf("got %q", got)
	}
}
