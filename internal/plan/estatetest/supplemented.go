package estatetest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Supplemented returns a recorded plan with the facts of its schema and its code, after further edits of that code.
func Supplemented(t testing.TB, name string, edits ...Edit) *plan.Plan {
	t.Helper()
	recording := Find(t, name)
	p, err := plan.Decode(Plan(t, name))
	if err == nil {
		p.Supplement.ReadOnly, err = supplement.ReadOnly(p, recording.Schema(t))
	}
	if err != nil {
		t.Fatal(err)
	}

	root := Checkout(t, slices.Concat(recording.Edits, edits)...)
	dirs := map[string]string{"": filepath.Join(root, recording.Stack)}
	for _, call := range p.Modules { // a parent comes before its children
		key := strings.ReplaceAll(call.Address, "module.", "")
		parent := key[:max(strings.LastIndex(key, "."), 0)]
		dirs[key] = filepath.Join(dirs[parent], call.Source)
	}

	sources := tfconfig.Sources{}
	for key, dir := range dirs {
		sources[key] = map[string][]byte{}
		files, _ := filepath.Glob(filepath.Join(dir, "*.tf")) // the pattern is valid
		for _, file := range files {
			if sources[key][filepath.Base(file)], err = os.ReadFile(file); err != nil {
				t.Fatal(err)
			}
		}
	}
	p.Supplement.Ignored = supplement.Ignored(p, sources)
	p.Supplement.Blocks = supplement.TraceBlocks(p, sources)
	p.Supplement.Hidden = supplement.TraceHidden(p, sources)
	return p
}
