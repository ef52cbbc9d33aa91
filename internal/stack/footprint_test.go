package stack

import "testing"

func TestFootprintsOverlap(t *testing.T) {
	calls := func(dir string) []Call { return []Call{{Name: "m", Kind: LocalModule, Key: dir}} }
	g, err := Build(Scanned{
		Stacks: []Stack{
			{Key: Key{Path: "net"}, Calls: calls("modules/outer")},
			{Key: Key{Path: "app"}, DependsOn: []string{"net"}, Inputs: []string{"shared/app.json"}, WatchGlobs: []string{"charts/**/*.yaml"}},
			{Key: Key{Path: "web"}, DependsOn: []string{"net"}},
		},
		Modules: []Module{{Path: "modules/outer", Calls: calls("modules/inner")}, {Path: "modules/inner"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	change := g.Footprint([]string{"app/main.tf", "README.md"}, []Key{{Path: "app"}})
	for name, want := range map[string]bool{
		"app/other.tf": true, "README.md": true, "net/main.tf": true, "modules/outer/a.tf": true, "modules/inner/a.tf": true,
		"shared": true, "charts/a/b.yaml": true, ".gitattributes": true,
		"web/main.tf": false, "application/main.tf": false, "shared/web.json": false, "web/.gitattributes": false,
	} {
		other := g.Footprint([]string{name}, []Key{{Path: "web"}})
		if change.Overlaps(other) != want || other.Overlaps(change) != want {
			t.Errorf("%s: want an overlap: %t", name, want)
		}
	}
	if !change.Overlaps(g.Footprint(make([]string, footprintMax+1), nil)) {
		t.Error("a footprint over the limit must overlap")
	}
}
