package cause_test

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/tfconfig"
)

func readTree(t *testing.T, root string) map[string][]byte {
	files := map[string][]byte{}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && !strings.Contains(name, "/builds/") {
			files[name], err = os.ReadFile(path.Join(root, name))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// traceTrees returns the reach of the differences between two copies of the estate, for the plan of a stack in the second.
func traceTrees(p *plan.Plan, stack string, base, head map[string][]byte) *cause.Reach {
	s := codeedit.Stack{Sources: tfconfig.Sources{}, Dirs: map[string]string{"": stack}, IsVarFile: func(string) bool { return false }}
	for _, call := range p.Modules { // a parent comes before its children
		key := strings.ReplaceAll(call.Address, "module.", "")
		parent, _ := tfconfig.FindCall(key)
		s.Dirs[key] = path.Join(s.Dirs[parent], call.Source)
	}
	for key, dir := range s.Dirs {
		s.Sources[key] = map[string][]byte{}
		for name, content := range head {
			if path.Dir(name) == dir && path.Ext(name) == ".tf" {
				s.Sources[key][path.Base(name)] = content
			}
		}
	}

	former := codeedit.Former{}
	var files []string
	for _, tree := range []map[string][]byte{base, head} {
		for name := range tree {
			if !slices.Equal(base[name], head[name]) {
				former[name] = base[name]
				files = append(files, name)
			}
		}
	}
	return cause.Trace(cause.Edits{Versions: codeedit.Compare(s, former), Files: files})
}

// Each recorded edit is the pull request's own, and is inherited if the base already has it. The base is said to be
// unapplied in both cases, so only the code can tell.
func TestCausesOnTheEstate(t *testing.T) {
	t.Parallel()
	original := readTree(t, estatetest.Checkout(t))
	for _, name := range []string{"network-tag", "network-add-group-ssh", "data-tag-1", "data-drop-queue", "data-destroy-database-1", "app-image", "app-own-arn", "app-tag-1", "releases-image", "releases-retire"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			recording := estatetest.Find(t, name)
			p := estatetest.Supplemented(t, name)
			edited := readTree(t, estatetest.Checkout(t, recording.Edits...))
			for want, base := range map[api.CauseKind]map[string][]byte{api.CauseOwn: original, api.CauseInherited: edited} {
				p := p.WithCauses(cause.Find(p, cause.Evidence{Reach: traceTrees(p, recording.Stack, base, edited), History: behind}))
				for i := range p.Changes {
					c := &p.Changes[i]
					got := p.CauseOf(c)
					if got == nil || c.HelperTriggers() != nil {
						continue
					}
					blamesBase := slices.ContainsFunc(got.Edits, func(e api.InheritedEdit) bool { return e.Source == api.SourceBase })
					if got.Kind != want || want == api.CauseOwn && blamesBase {
						t.Errorf("%s: got %+v, want %s", c.Address, *got, want)
					}
				}
			}
		})
	}
}

func TestConsoleEditsAreInherited(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"network-console-edit", "data-console-edit"} {
		p := estatetest.Supplemented(t, name)
		p = p.WithCauses(cause.Find(p, cause.Evidence{}))
		if got := p.CountCauses(); got == nil || got.Inherited == 0 || got.Own+got.Unknown > 0 {
			t.Errorf("%s: got %+v in %+v", name, got, p.ListCauses())
		}
	}
}
