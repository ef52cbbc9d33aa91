package unitrun

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// This file reads the outputs of a unit's indirect dependencies. Terragrunt does not need
// them, but masking does, because a direct dependency may pass one of their secrets on.

// seenMarks holds the names and sensitivity of the outputs that this process has read, by the unit's
// absolute directory. It holds no values, and a unit's entry is removed after any command of that unit
// other than plan. In a rollout, it tells which upstreams have no secrets and need not be read again.
var seenMarks sync.Map

func (u *Unit) rememberMarks(dir string, outputs map[string]Output) {
	marks := map[string]Output{}
	for name, output := range outputs {
		marks[name] = Output{Sensitive: output.Sensitive}
	}
	seenMarks.Store(u.absolutePath(dir), marks)
}

// readIndirectOutputs reads the outputs of the indirect dependencies that may be sensitive,
// so that [Run.Outputs] can return their values for masking.
func (r *Run) readIndirectOutputs(ctx context.Context) error {
	known := Outputs{}
	for dir := range r.unit.upstreamUnits() {
		if marks, seen := seenMarks.Load(r.unit.absolutePath(dir)); seen {
			known[dir] = marks.(map[string]Output)
		}
	}
	maps.Copy(known, r.Planned)
	r.inheritance = &inheritance{unit: r.unit, tool: r.session.Tool().Name, sources: map[string]*rootmodule.Source{}}
	r.inheritance.reset(known)
	dirs := slices.DeleteFunc(r.inheritance.findUnread(), func(dir string) bool { _, planned := r.Planned[dir]; return planned })
	if len(dirs) == 0 {
		return nil
	}
	read, err := r.readOutputs(ctx, dirs)
	if err != nil {
		return err
	}
	maps.Copy(known, read)
	if dirs = slices.DeleteFunc(dirs, func(dir string) bool { _, ok := read[dir]; return ok }); len(dirs) > 0 {
		r.Print(fmt.Appendf(nil, "Warning: cannot read the outputs of %s, so a secret that another unit passes on from there may be shown\n", strings.Join(dirs, ", ")))
	}
	return nil
}

// readOutputs reads the outputs of the units in dirs. Terragrunt evaluates a generated
// configuration with only dependency blocks, so it finds each backend and role as usual. The
// result omits a unit that cannot be read, because the current unit need not have access to it.
func (r *Run) readOutputs(ctx context.Context, dirs []string) (Outputs, error) {
	reader := &Run{Options: r.Options, unit: r.unit, kill: make(chan struct{}), given: Outputs{}, skipsUnreadable: true}
	reader.session = r.session.WithOut(io.Discard).WithErr(io.Discard).WithKill(reader.kill)
	ctx, reader.cancel = context.WithCancel(ctx)
	defer reader.Close()
	if err := reader.lockDirs(ctx, r.unit.findLockModes(dirs)); err != nil {
		return nil, err
	}
	reader.ended = make(chan struct{})
	defer close(reader.ended)
	shim, err := reader.listenForShim(ctx)
	if err != nil {
		return nil, unpreparedError(err)
	}
	var config strings.Builder
	for i, dir := range dirs {
		literal := strings.NewReplacer("${", "$${", "%{", "%%{").Replace(strconv.Quote(r.unit.absolutePath(dir)))
		fmt.Fprintf(&config, "dependency \"d%d\" {\n  config_path = %s\n  mock_outputs = { none = true }\n}\n", i, literal)
	}
	reader.session = reader.session.WithDir(filepath.Dir(shim))
	reader.env = append(slices.Clip(r.env), "TG_TF_PATH="+shim)
	if err := os.WriteFile(filepath.Join(reader.session.Dir(), terragrunt.ConfigName), []byte(config.String()), 0o600); err != nil {
		return nil, unpreparedError(err)
	}
	if err := reader.session.RunProgram(ctx, "terragrunt render", r.Program, []string{"render", "--json"}, reader.env); err != nil && ctx.Err() != nil {
		return nil, err
	}
	reader.mu.Lock()
	defer reader.mu.Unlock()
	return maps.Clone(reader.given), nil
}

// Outputs returns the dependency outputs that Terragrunt has read so far, marked as sensitive if
// they derive from a secret. It also returns the values to mask: the sensitive outputs of direct
// and indirect dependencies, and the texts that the unit's configuration computes from them.
func (r *Run) Outputs() (Outputs, []any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.marked == nil {
		known := maps.Clone(r.inheritance.known)
		maps.Copy(known, r.given)
		r.inheritance.reset(known)
		r.marked, r.secrets = r.inheritance.markOutputs(r.given)
		r.secrets = append(r.secrets, r.unit.Secrets(r.marked)...)
	}
	return r.marked, r.secrets
}

// ExpectedOutputs returns the dependency outputs that the unit refers to, including outputs that a dependency
// no longer has. The unit's state may still hold their values. [Run.Outputs] must have been called.
func (r *Run) ExpectedOutputs() Outputs {
	r.mu.Lock()
	defer r.mu.Unlock()
	expected := r.inheritance.receivedBy(r.unit)
	maps.DeleteFunc(expected, func(dir string, _ map[string]Output) bool { _, read := r.given[dir]; return !read })
	return expected
}
