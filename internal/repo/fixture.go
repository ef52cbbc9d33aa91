package repo

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// wantExt is the extension of a file of expected findings.
const wantExt = ".want"

// A Fixture is a plan to test a policy with, and the expected result
// (docs/reference/testing.md#fixtures).
type Fixture struct {
	Name    string // the NAME in the fixture's file names, NAME.json and NAME.want
	Plan    []byte
	Want    []byte
	HasWant bool
}

// FixtureDir returns a policy's fixture directory: its path with _test in place of the extension. A
// relative path is resolved in dir, and so is the result.
func FixtureDir(dir, path string) string {
	clean := filepath.Clean(path)
	if base := filepath.Base(clean); base == "." || base == ".." {
		if abs, err := filepath.Abs(resolvePath(dir, clean)); err == nil {
			clean = abs
		}
	}
	return withoutExtension(clean) + "_test"
}

// withoutExtension removes a policy's language or bundle extension.
func withoutExtension(path string) string {
	lower := strings.ToLower(path)
	for _, ext := range append(slices.Sorted(maps.Keys(languages)), bundleExtensions()...) {
		if strings.HasSuffix(lower, ext) {
			return path[:len(path)-len(ext)]
		}
	}
	return path
}

// ReadFixtures reads the fixtures in a directory, sorted by name. A missing directory is empty
// unless must is set. A file that belongs to no fixture is an error, because a misnamed plan would
// test nothing.
func ReadFixtures(dir, path string, must bool) ([]Fixture, error) {
	root := resolvePath(dir, path)
	entries, err := os.ReadDir(root)
	if errors.Is(err, fs.ErrNotExist) && !must {
		return nil, nil
	}
	if err != nil {
		return nil, readError(path, err)
	}
	var out []Fixture
	wants := map[string]bool{}
	for _, e := range entries {
		name := e.Name()
		switch stem := strings.TrimSuffix(name, filepath.Ext(name)); {
		case strings.HasSuffix(name, wantExt) && stem != "":
			wants[stem] = true
		case strings.HasSuffix(name, ".json") && stem != "":
			f, err := readFixture(root, path, stem)
			if err != nil {
				return nil, err
			}
			out = append(out, f)
		default:
			return nil, problem.New(api.Invalid, "%s is not a fixture file", filepath.Join(path, name)).
				WithHint("a fixture directory can contain only plans (NAME.json) and their expected findings (NAME.want)")
		}
	}
	for _, f := range out {
		delete(wants, f.Name)
	}
	for stem := range wants {
		return nil, problem.New(api.Invalid, "%s exists, but %s is missing", filepath.Join(path, stem+wantExt), stem+".json").
			WithHint("tofu show -json plan.out > %s", filepath.Join(path, stem+".json"))
	}
	return out, nil
}

func readFixture(root, path, stem string) (f Fixture, err error) {
	f.Name = stem
	if f.Plan, err = readPlan(filepath.Join(root, stem+".json"), filepath.Join(path, stem+".json")); err != nil {
		return f, err
	}
	f.Want, err = readAtMost(filepath.Join(root, stem+wantExt), maxPolicyBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return f, readError(filepath.Join(path, stem+wantExt), err)
	}
	f.HasWant = true
	return f, nil
}

// WriteWant writes a fixture's expected findings and returns the file's path. An existing link is
// replaced.
func WriteWant(dir, path, name, text string) (string, error) {
	file := filepath.Join(path, name+wantExt)
	if err := WriteFile(resolvePath(dir, file), []byte(text)); err != nil {
		return "", problem.New(api.Internal, "%s cannot be written: %w", file, errors.Unwrap(err))
	}
	return file, nil
}

// HasFixture reports whether a fixture directory has a plan of this name.
func HasFixture(dir, path, name string) bool {
	_, err := os.Lstat(resolvePath(dir, filepath.Join(path, name+".json")))
	return err == nil
}

// WriteFixture writes a fixture's plan, creating its directory if necessary, and returns the file's path.
func WriteFixture(dir, path, name string, plan []byte) (string, error) {
	file := filepath.Join(path, name+".json")
	err := os.MkdirAll(resolvePath(dir, path), 0o755)
	if err == nil {
		err = WriteFile(resolvePath(dir, file), plan)
	}
	if err != nil {
		return "", problem.New(api.Internal, "%s cannot be written: %w", file, err)
	}
	return file, nil
}

// ReadTests reads the Rego tests next to a single-file policy, as passed to `opa test`. A directory
// policy already includes its tests.
func ReadTests(dir string, src policy.Source) ([]policy.File, error) {
	ext := filepath.Ext(src.Path)
	if src.Language != api.Rego || len(src.Files) != 1 || !strings.EqualFold(ext, ".rego") {
		return nil, nil
	}
	var tests []policy.File
	for _, suffix := range policy.RegoTestSuffixes() {
		path := strings.TrimSuffix(src.Path, ext) + strings.TrimSuffix(suffix, ".rego") + ext
		data, err := readAtMost(resolvePath(dir, path), maxPolicyBytes)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, readError(path, err)
		}
		tests = append(tests, policy.File{Name: filepath.Base(path), Data: data})
	}
	return tests, nil
}
