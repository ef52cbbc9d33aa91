// Package specdir compiles a CUE specification into the directory in which the tool runs
// (docs/reference/spec.md#working-directory).
package specdir

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Source is a stack's CUE specification. If the stack is not a specification, the methods
// that a plan or an apply calls do nothing.
type Source struct {
	work *workdir.Dir
	tool ToolFinder

	options     func() tofu.Options // returns the tool's options from the command line
	earlierTags map[string]string   // the tags of an earlier command; nil for a new plan

	// The following fields are set once the specification is compiled.
	refresh   spec.Refresh             // when the state is refreshed
	positions map[string]spec.Position // source locations, by the tool's address
	texts     map[string]string        // the digests of the specification's files
}

// A ToolFinder finds the stack's tool.
type ToolFinder interface{ Find(context.Context) error }

// New returns the Source of the stack in work.
func New(work *workdir.Dir, tool ToolFinder, options func() tofu.Options) *Source {
	return &Source{work: work, tool: tool, options: options}
}

// Compile writes the configuration of a specification, using the stack's tool.
func (s *Source) Compile(ctx context.Context) error {
	if !s.work.Specified() {
		return nil
	}
	return s.generateConfiguration(ctx)
}

// Texts returns the digests of the specification's files, once it is compiled.
func (s *Source) Texts() map[string]string { return s.texts }

// Positions returns the specification's source locations by tool address. It is empty for other
// stacks.
func (s *Source) Positions() map[string]spec.Position { return s.positions }

// specificationRoot returns the directory and the display name under which the specification is evaluated.
func (s *Source) specificationRoot() spec.Root {
	return spec.Root{Dir: s.work.Own(), Name: s.work.Key(), Tags: s.resolveTags()}
}

// generateConfiguration compiles the specification and writes its configuration. The output is deterministic, so
// a plan is stale exactly when the specification's meaning changes.
func (s *Source) generateConfiguration(ctx context.Context) error {
	compiled, err := s.compileSpecification(ctx)
	if err != nil {
		return err
	}
	s.refresh = compiled.Refresh
	s.positions = compiled.Places
	return s.writeConfiguration(compiled.Config)
}

// Evaluate compiles the specification without writing its configuration.
func (s *Source) Evaluate(ctx context.Context) (*spec.Specification, error) {
	if !s.work.Specified() {
		return nil, problem.New(api.Invalid, "%s is not a specification: it has no CUE files in package %s", s.work.Key(), spec.Package).
			WithHint("start each specification file with: package %s", spec.Package)
	}
	if err := s.tool.Find(ctx); err != nil {
		return nil, err
	}
	return s.compileSpecification(ctx)
}

func (s *Source) compileSpecification(ctx context.Context) (compiled *spec.Specification, err error) {
	if err := s.checkTags(); err != nil {
		return nil, err
	}
	err = evaluateSpecification(ctx, s.specificationRoot(), func(e *spec.Evaluation) error {
		if _, err := s.provideSchemas(ctx, e); err != nil {
			return err
		}
		s.work.ReportStep("evaluating the specification")
		s.texts = e.Texts()
		compiled, err = e.Compile()
		return err
	})
	return compiled, err
}

// evaluateSpecification starts a CUE evaluation of the specification and passes it to work.
// The evaluation has no time limit, but stops when ctx is cancelled.
func evaluateSpecification(ctx context.Context, root spec.Root, work func(*spec.Evaluation) error) error {
	e, err := spec.Begin(root, spec.Limits{})
	if err != nil {
		return err
	}
	defer e.Close()
	stop := context.AfterFunc(ctx, e.Interrupt)
	defer stop()
	if err = work(e); err != nil && ctx.Err() != nil && !errors.Is(err, tofu.ErrInterrupted) {
		return &problem.Error{Code: api.Unavailable, Message: "interrupted while evaluating the specification", Cause: tofu.ErrInterrupted}
	}
	return err
}

// Vendor writes the providers' complete CUE packages below cue.mod, where CUE and its language
// server look for them, and returns the file names. It also works if the specification has errors.
func (s *Source) Vendor(ctx context.Context) ([]string, error) {
	var wrong *spec.Error
	if _, err := s.Evaluate(ctx); err != nil && !errors.As(err, &wrong) {
		return nil, err
	}
	var tools spec.Tools
	err := evaluateSpecification(ctx, s.specificationRoot(), func(e *spec.Evaluation) error {
		data, err := s.provideSchemas(ctx, e)
		if err != nil {
			return err
		}
		return json.Unmarshal(data, &tools)
	})
	if err != nil {
		return nil, err
	}
	toolbox, err := tools.Decode(nil)
	if err != nil {
		return nil, err
	}
	files, err := spec.Packages(s.specificationRoot(), toolbox)
	if err != nil {
		return nil, err
	}
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		if err := vendorFile(name, files[name]); err != nil {
			return nil, err
		}
	}
	return names, nil
}

// vendorFile writes a file below cue.mod. It never writes through a link, which a checkout could use to
// overwrite other files.
func vendorFile(name string, data []byte) error {
	module, rel, _ := strings.Cut(name, string(filepath.Separator)+"cue.mod"+string(filepath.Separator))
	dir := filepath.Join(module, "cue.mod")
	for _, step := range append([]string{""}, strings.Split(filepath.Dir(rel), string(filepath.Separator))...) {
		dir = filepath.Join(dir, step)
		if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return disk.WriteError(dir, err)
		}
		if err := privatedir.RefuseLink(dir); err != nil {
			return err
		}
	}
	return disk.WriteWithMode(0o644, bytes.NewReader(data), name)
}

// writeConfiguration stores the compiled configuration.
func (s *Source) writeConfiguration(config []byte) error {
	if err := s.makeSpec(); err != nil {
		return err
	}
	path := filepath.Join(s.work.ToolDir(), workdir.ConfigName)
	if was, err := os.ReadFile(path); err == nil && bytes.Equal(was, config) {
		return nil
	}
	return disk.WriteFrom(bytes.NewReader(config), path)
}

// refuseOthers rejects files in the tool's working directory that Assize has not generated,
// and that may have come with a checkout. The tool would read any other configuration file,
// and would write through a link (docs/reference/spec.md#working-directory).
func (s *Source) refuseOthers(dir string) error {
	data := filepath.Join(dir, ".terraform")
	if err := cmp.Or(privatedir.RefuseLink(data), privatedir.RefuseLink(filepath.Join(data, "providers"))); err != nil {
		return err
	}
	names, err := s.work.ListFiles(dir, tfconfig.IsConfiguration)
	others := slices.DeleteFunc(names, func(name string) bool { return name == workdir.ConfigName })
	if err != nil || len(others) == 0 {
		return err
	}
	return problem.New(api.Conflict, "%s contains configuration that was not generated from the specification: %s", dir, strings.Join(others, ", ")).
		WithHint("remove these files and declare their resources in the specification")
}

func (s *Source) makeSpec() error {
	if _, err := privatedir.Create(s.work.Own()); err != nil {
		return err
	}
	if err := privatedir.Mkdir(s.work.ToolDir()); err != nil {
		return err
	}
	return s.refuseOthers(s.work.ToolDir())
}

// CheckStateIsDurable refuses to keep the state of a specification in its private directory, which may be
// removed at any time (docs/reference/spec.md#backend). It checks the backend record, so it covers a
// location set in the specification, in the settings, or in a file that they name.
func (s *Source) CheckStateIsDurable() error {
	if !s.work.Specified() {
		return nil
	}
	kind, config, err := s.work.Backend()
	if err != nil || kind != "local" {
		return err
	}
	private := filepath.Join(s.work.Own(), disk.PrivateName)
	for _, name := range []string{"path", "workspace_dir"} {
		file, configured := config[name].(string)
		if !configured {
			continue
		}
		if !filepath.IsAbs(file) {
			file = filepath.Join(s.work.ToolDir(), file)
		}
		if below, err := filepath.Rel(private, file); err != nil || !filepath.IsLocal(below) {
			continue
		}
		shown, err := filepath.Rel(s.work.Root, file)
		if err != nil {
			shown = file
		}
		return problem.New(api.Conflict, "%s: the state would be stored in %s, and that directory may be removed at any time", s.work.Key(), filepath.ToSlash(shown)).
			WithHint("set another path in $settings.state or backend_config (../../ is the specification's directory), and move any existing state there")
	}
	return nil
}

// CompileWith compiles a specification with the given schemas.
func CompileWith(ctx context.Context, root spec.Root, printed spec.Tools) (compiled *spec.Specification, err error) {
	tools, err := packSchemas(printed)
	if err != nil {
		return nil, err
	}
	err = evaluateSpecification(ctx, root, func(e *spec.Evaluation) (err error) {
		if err := e.SetTools(tools); err != nil {
			return err
		}
		compiled, err = e.Compile()
		return err
	})
	return compiled, err
}
