package tidy

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// layers are in ascending order. A package may import its own layer and lower ones.
// Names omit internal/, and a package that is not listed belongs to the layer of its parent directory.
var layers = []struct{ name, packages string }{
	{name: "basics", packages: "api support tofu/diagnostic"},
	{name: "domain", packages: `check evidence forge gate identity inventory plan policy worker/attempt worker/workload
		repo/scan/partial rollout run settings spec/attribute spec/naming stack state tfconfig tofu/toolchain/selection vcslink`},
	{name: "output", packages: "report rollout/flow"},
	{name: "reading a checkout", packages: "convert/setup repo"},
	{name: "run pipeline", packages: "checkout preview runner spec tofu"},
	{name: "clients and executors", packages: `api/client ci convert/origin support/egress support/httpbind support/kms support/s3 worker
		forge/azure forge/bitbucket forge/jobtest
		forge/forgehttp forge/gitea forge/github forge/githubtest forge/gitlab forge/gitlabtest forge/kinds forge/lfs`},
	{name: "server", packages: "server"},
	{name: "entry points", packages: "cli cmd convert/migrate docs support/guidetest tools"},
}

// forbiddenImports are those that the layers would allow.
var forbiddenImports = []struct {
	from, to string // from includes the packages below it
	indirect bool   // also through other packages
	reason   string
}{
	{from: "cli", to: "gate", reason: "an apply must go through a driver"},
	{from: "server/control", to: "tofu", indirect: true, reason: "the server must not run configuration"},
	{from: "server/commits", to: "tofu", indirect: true, reason: "the server must not run configuration"},
	{from: "worker", to: "checkout", indirect: true, reason: "the two drivers share code through runner"},
	{from: "preview", to: "runner/terragrunt/unitrun", reason: "the runner supplies the inputs of a preview"},
	{from: "policy", to: "gate", indirect: true, reason: "the gate decides on the results of policies"},
	{from: "tfconfig", to: "plan", indirect: true, reason: "the loader knows only a module's files"},
	{from: "tfconfig", to: "check", indirect: true, reason: "the loader knows only a module's files"},
	{from: "tfconfig", to: "repo/scan", indirect: true, reason: "the loader knows only a module's files"},
	{from: "tfconfig", to: "state/statemove", indirect: true, reason: "the loader knows only a module's files"},
	{from: "gate", to: "settings", indirect: true, reason: "the gate decides only by the facts that it is given"},
}

func TestLayers(t *testing.T) {
	graph := readImportGraph(t)
	for pkg, imports := range graph {
		own := findLayer(pkg)
		if own < 0 {
			t.Errorf("%s: add it to a layer in layers_test.go", pkg)
			continue
		}
		for _, imported := range imports {
			if other := findLayer(imported); other > own {
				t.Errorf("%s (%s) imports %s, which is in a higher layer (%s)", pkg, layers[own].name, imported, layers[other].name)
			}
		}
	}
}

func TestForbiddenImports(t *testing.T) {
	graph := readImportGraph(t)
	for _, rule := range forbiddenImports {
		matched := false
		for pkg, imports := range graph {
			if !strings.HasPrefix(pkg+"/", rule.from+"/") {
				continue
			}
			matched = true
			if rule.indirect {
				imports = listDependencies(graph, pkg)
			}
			if slices.Contains(imports, rule.to) {
				t.Errorf("%s depends on %s, but %s", pkg, rule.to, rule.reason)
			}
		}
		if _, exists := graph[rule.to]; !exists || !matched {
			t.Errorf("the rule for %s and %s names a package that does not exist", rule.from, rule.to)
		}
	}
}

// findLayer returns the index of a package's layer, or -1.
func findLayer(pkg string) int {
	for dir := pkg; dir != "."; dir = path.Dir(dir) {
		for i, layer := range layers {
			if slices.Contains(strings.Fields(layer.packages), dir) {
				return i
			}
		}
	}
	return -1
}

// readImportGraph returns the imports within this module, with the names that [layers] uses.
func readImportGraph(t *testing.T) map[string][]string {
	graph := map[string][]string{}
	for pkg, imports := range packageImports(t) {
		var own []string
		for imported := range imports {
			if name, found := strings.CutPrefix(imported, module+"/"); found {
				own = append(own, strings.TrimPrefix(name, "internal/"))
			}
		}
		graph[strings.TrimPrefix(pkg, "internal/")] = own
	}
	return graph
}

func listDependencies(graph map[string][]string, pkg string) []string {
	found := slices.Clone(graph[pkg])
	for i := 0; i < len(found); i++ {
		for _, imported := range graph[found[i]] {
			if !slices.Contains(found, imported) {
				found = append(found, imported)
			}
		}
	}
	return found
}
