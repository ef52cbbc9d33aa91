package job

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// checkDirectoryName refuses a plan that depends on the name of the top directory of the user's upload or clone. The
// server does not know that name, and uses another (docs/concepts/differences.md#the-name-of-the-top-directory).
func (ph *planPhase) checkDirectoryName(ctx context.Context) error {
	if ph.Request.Destroy {
		return nil
	}
	sources, err := ph.stack.Work.Sources()
	if err != nil {
		return err
	}
	position, fallback := rootmodule.TopDirectoryUse(sources, ph.dir)
	if position == "" {
		return nil
	}
	if fallback {
		if used, err := ph.planContains(ctx, filepath.Base(ph.tree.Name())); !used {
			return err
		}
	}
	fix := "write the name in the configuration, or pass it as a variable"
	if ph.Repository == nil {
		fix += ", or upload the directory with its parent: assize stack set " + ph.Stack + " --working-directory DIR"
	}
	return fmt.Errorf("%s uses the name of a directory that has another name on the server; %s", position, fix)
}

// planContains reports whether text occurs in a planned string of a resource or an output.
func (ph *planPhase) planContains(ctx context.Context, text string) (bool, error) {
	p, err := ph.decodePlan(ctx)
	if err != nil {
		return false, err
	}
	var values []any
	for _, c := range p.Changes {
		values = append(values, c.Index, c.After)
	}
	for _, o := range p.Outputs {
		values = append(values, o.After)
	}
	for _, value := range rootmodule.Strings(values) {
		if strings.Contains(strings.ToLower(value), text) {
			return true, nil
		}
	}
	return false, nil
}
