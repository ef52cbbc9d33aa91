package runner

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/tofu"
)

// specName is the subdirectory of a stack's private directory that holds a specification's compiled
// configuration. The tool runs there (docs/guides/spec.md#working-directory).
const (
	specName   = "spec"
	configName = "main.tf.json"
)

// WorkingDir returns the tool's working directory for the stack in dir.
func WorkingDir(dir string) string {
	if spec.In(dir) {
		return filepath.Join(dir, disk.PrivateName, specName)
	}
	return dir
}

// Dir is the stack's own directory.
func (s *Stack) Dir() string {
	if s.unit != nil {
		return s.unit.dir
	}
	return cmp.Or(s.specified, s.Session.Dir)
}

// Specified reports whether the stack is a specification.
func (s *Stack) Specified() bool { return s.specified != "" }

// specificationRoot returns the specification's root.
func (s *Stack) specificationRoot() spec.Root {
	return spec.Root{Dir: s.specified, Name: s.keyString()}
}

// setUpWorkDir sets a separate working directory for a specification, whose files the tool cannot read. A
// directory with both kinds of files is rejected, since one kind would be silently ignored.
func (s *Stack) setUpWorkDir() error {
	if s.unit != nil || !spec.In(s.Session.Dir) {
		return nil
	}
	if names, err := s.listFiles(".", disk.IsConfiguration); err != nil || len(names) > 0 {
		return cmp.Or(err, error(problem.New(api.Conflict, "%s contains both a CUE specification and Terraform configuration: %s", s.keyString(), strings.Join(names, ", ")).
			WithHint("move these files to another directory, or rename CUE package %s", spec.Package)))
	}
	s.specified = s.Session.Dir
	s.Session.Dir = filepath.Join(s.specified, disk.PrivateName, specName)
	return nil
}

// generateConfiguration compiles the specification and writes its configuration. The output is deterministic, so
// a plan is stale exactly when the specification's meaning changes.
func (s *Stack) generateConfiguration(ctx context.Context) error {
	compiled, err := s.compileSpecification(ctx)
	if err != nil {
		return err
	}
	s.refresh = compiled.Refresh
	s.positions = compiled.Places
	return s.writeConfiguration(compiled.Config)
}

// Specification compiles the specification without writing its configuration.
func (s *Stack) Specification(ctx context.Context) (*spec.Specification, error) {
	if !s.Specified() {
		return nil, problem.New(api.Invalid, "%s is not a specification: it has no CUE files in package %s", s.keyString(), spec.Package).
			WithHint("start each specification file with: package %s", spec.Package)
	}
	if err := s.FindTool(ctx); err != nil {
		return nil, err
	}
	return s.compileSpecification(ctx)
}

func (s *Stack) compileSpecification(ctx context.Context) (compiled *spec.Specification, err error) {
	err = evaluateSpecification(ctx, s.specificationRoot(), func(e *spec.Evaluation) error {
		if _, err := s.provideSchemas(ctx, e); err != nil {
			return err
		}
		s.reportStep("evaluating the specification")
		s.texts = e.Texts()
		compiled, err = e.Compile()
		return err
	})
	return compiled, err
}

// evaluateSpecification calls work with a specification's evaluation, which may take arbitrarily long but stops
// on cancellation.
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

// Vendor writes the complete provider packages where CUE and its language server look for them, and
// returns their files. The specification need not evaluate.
func (s *Stack) Vendor(ctx context.Context) ([]string, error) {
	var wrong *spec.Error
	if _, err := s.Specification(ctx); err != nil && !errors.As(err, &wrong) {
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
func (s *Stack) writeConfiguration(config []byte) error {
	if err := s.makeSpec(); err != nil {
		return err
	}
	path := filepath.Join(s.Session.Dir, configName)
	if was, err := os.ReadFile(path); err == nil && bytes.Equal(was, config) {
		return nil
	}
	return disk.WriteFrom(bytes.NewReader(config), path)
}

// refuseOthers rejects foreign files in the tool's working directory, which may have come with a
// checkout: other configuration, which the tool would also read, and links, which it would write
// through (docs/guides/spec.md#working-directory).
func (s *Stack) refuseOthers(dir string) error {
	data := filepath.Join(dir, ".terraform")
	if err := cmp.Or(privatedir.RefuseLink(data), privatedir.RefuseLink(filepath.Join(data, "providers"))); err != nil {
		return err
	}
	names, err := s.listFiles(dir, disk.IsConfiguration)
	others := slices.DeleteFunc(names, func(name string) bool { return name == configName })
	if err != nil || len(others) == 0 {
		return err
	}
	return problem.New(api.Conflict, "%s contains configuration that was not generated from the specification: %s", dir, strings.Join(others, ", ")).
		WithHint("remove these files and declare their resources in the specification")
}

func (s *Stack) makeSpec() error {
	if _, err := privatedir.Create(s.Dir()); err != nil {
		return err
	}
	if err := privatedir.Mkdir(s.Session.Dir); err != nil {
		return err
	}
	return s.refuseOthers(s.Session.Dir)
}

// lendLock copies a specification's lock file, which is kept next to its source, to the tool's
// working directory.
func (s *Stack) lendLock(dir string) error {
	if !s.Specified() {
		return nil
	}
	return disk.CopyOver(filepath.Join(s.specified, disk.LockFileName), filepath.Join(dir, disk.LockFileName))
}

// returnLock copies the updated lock file back.
func (s *Stack) returnLock() error {
	if !s.Specified() {
		return nil
	}
	return disk.CopyOver(filepath.Join(s.Session.Dir, disk.LockFileName), filepath.Join(s.specified, disk.LockFileName))
}

// provideSchemas gives an evaluation its [spec.Tools] and returns them: the imported providers' schemas at
// the locked versions, and the tool's functions. They are fetched once per lock file and cached per
// user.
func (s *Stack) provideSchemas(ctx context.Context, e *spec.Evaluation) ([]byte, error) {
	required, err := e.Requirements()
	if err != nil {
		return nil, err
	}
	if tools, ok := s.cachedSchemas(required); ok && e.SetTools(tools) == nil {
		return tools, nil
	}
	s.reportStep("reading provider schemas")
	printed, err := s.fetchSchemas(ctx, required)
	if err != nil {
		return nil, err
	}
	tools, err := packSchemas(printed)
	if err == nil {
		err = e.SetTools(tools)
	}
	if err == nil {
		s.cacheSchemas(required, tools)
	}
	return tools, err
}

// packSchemas encodes the tool's output for transfer and caching.
func packSchemas(printed spec.Tools) ([]byte, error) {
	tools, err := json.Marshal(printed)
	if err != nil {
		return nil, problem.New(api.Unavailable, "cannot parse the provider schemas printed by the tool: %w", err)
	}
	return tools, nil
}

// fetchSchemas has the tool fetch the providers and print their schemas. It uses a separate directory, since
// another instance may be planning at the same time.
func (s *Stack) fetchSchemas(ctx context.Context, required spec.Required) (printed spec.Tools, err error) {
	if err := s.makeSpec(); err != nil {
		return printed, err
	}
	unlock, err := s.lockInit(ctx)
	if err != nil {
		return printed, err
	}
	defer unlock()
	session := s.Session
	session.Dir = s.schemaWorkDir()
	session.Variables = nil
	if err := privatedir.Mkdir(session.Dir); err != nil {
		return printed, err
	}
	if err := s.refuseOthers(session.Dir); err != nil {
		return printed, err
	}
	session.Tool.Env = append(slices.Clone(session.Tool.Environ()), "TF_DATA_DIR="+filepath.Join(session.Dir, ".terraform"))
	if err := errors.Join(disk.WriteFrom(bytes.NewReader(required.Config), filepath.Join(session.Dir, configName)), s.lendLock(session.Dir)); err != nil {
		return printed, err
	}
	note := (&diagnosticWriter{imports: required.Imports}).attachTo(&session)
	if err := errors.Join(note(session.Init(ctx, "-backend=false")), s.returnGained(session.Dir)); err != nil {
		return printed, err
	}
	if printed.Schemas, err = session.Schemas(ctx); err != nil {
		return printed, err
	}
	printed.Functions, err = session.Functions(ctx)
	return printed, err
}

// schemaWorkDir returns the tool's working directory for fetching schemas.
func (s *Stack) schemaWorkDir() string { return filepath.Join(s.Dir(), disk.PrivateName, "schemas") }

// providersFetched reports whether providers were already fetched and the user was told.
func (s *Stack) providersFetched() bool {
	_, err := os.Stat(s.schemaWorkDir())
	return s.Specified() && err == nil
}

// cachedSchemas returns the cached schemas for the same tool, lock file and requirements. An
// unreadable entry is a cache miss.
func (s *Stack) cachedSchemas(required spec.Required) ([]byte, bool) {
	path, err := s.schemaCacheFile(required)
	if err != nil {
		return nil, false
	}
	data, err := os.ReadFile(path)
	return data, err == nil
}

// cacheSchemas caches the schemas, ignoring failures.
func (s *Stack) cacheSchemas(required spec.Required, data []byte) {
	path, err := s.schemaCacheFile(required)
	if err == nil {
		_ = disk.WriteFrom(bytes.NewReader(data), path)
	}
}

// schemaCacheFile returns the cache file for the schemas of this tool, lock file and requirements. If
// providers are required, a lock file must exist to determine their versions.
func (s *Stack) schemaCacheFile(required spec.Required) (string, error) {
	lock, err := os.ReadFile(filepath.Join(s.specified, disk.LockFileName))
	if err != nil && (!errors.Is(err, fs.ErrNotExist) || required.Locked) {
		return "", err
	}
	tool, err := s.Session.Tool.Digest()
	if err != nil {
		return "", err
	}
	cache := tofu.CacheDir("schemas")
	if cache == "" {
		return "", fs.ErrNotExist
	}
	h := sha256.New()
	fmt.Fprintf(h, "assize.schemas/v1\n%s\n%q\n%q\n", tool, lock, required.Config)
	return filepath.Join(cache, fmt.Sprintf("%x.json", h.Sum(nil)[:16])), nil
}
