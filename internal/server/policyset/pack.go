package policyset

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Pack returns the reproducible source archive of the policies that o names, or else
// of those in assize.yaml. It holds only policies, checks, their files and exceptions.
func Pack(dir string, o repo.PolicyOptions) (_ []byte, err error) {
	p := packer{files: map[string][]byte{}}
	if o.BaseDir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	p.root = o.BaseDir
	if !o.Explicit() {
		if p.root, err = configuredRoot(dir); err != nil {
			return nil, err
		}
	}
	s, err := repo.LoadPolicies(p.root, o)
	if err = cmp.Or(err, set.ValidateExceptions(s.Exceptions)); err != nil {
		return nil, err
	}
	var config struct {
		Policies   []entry
		Checks     []checkEntry `yaml:",omitempty"`
		Exceptions string       `yaml:",omitempty"`
	}
	for _, each := range s.Policies {
		if each.Err != nil {
			return nil, each.Err
		}
		e, err := p.addPolicy(each.Source)
		if err != nil {
			return nil, err
		}
		config.Policies = append(config.Policies, e)
	}
	for _, each := range s.Checks {
		e, err := p.addCheck(each.Source)
		if err != nil {
			return nil, err
		}
		config.Checks = append(config.Checks, e)
	}
	for i, f := range s.Exceptions {
		if i > 0 {
			return nil, problem.New(api.Invalid, "a policy set can have only one exceptions file").WithHint("merge the files")
		}
		if len(o.Exceptions) == 0 {
			o.BaseDir = p.root
		}
		data, err := repo.ReadFile(o.BaseDir, f.Path)
		if err != nil {
			return nil, err
		}
		config.Exceptions = filepath.Base(f.Path)
		p.addFiles(".", policy.File{Name: config.Exceptions, Data: data})
	}
	if p.files[repo.ConfigName], err = yaml.Marshal(config); err != nil {
		return nil, err
	}
	return p.buildArchive()
}

func configuredRoot(dir string) (string, error) {
	cfg, ok, err := repo.FindConfig(dir)
	switch {
	case err != nil:
		return "", err
	case !ok || len(cfg.Outer) > 0:
		return "", problem.New(api.Invalid, "no policy was named, and there is no single %s to list them", repo.ConfigName).
			WithHint("assize policy publish NAME policy/")
	}
	return cfg.Root, checkEntries(cfg.Settings)
}

// An entry is an item of the policies in assize.yaml.
type entry struct {
	Path                    string
	Data, Facts, Namespaces []string `yaml:",omitempty"`
	AllNamespaces           bool     `yaml:"all_namespaces,omitempty"`
	InputShape              string   `yaml:"input_shape,omitempty"`
	BuiltinErrors           string   `yaml:"builtin_errors,omitempty"`
}

type packer struct {
	root  string
	files map[string][]byte
	err   error
}

func (p *packer) addFiles(dir string, files ...policy.File) {
	for _, f := range files {
		name := path.Join(dir, f.Name)
		if old, ok := p.files[name]; ok && !bytes.Equal(old, f.Data) {
			p.err = problem.New(api.Invalid, "two different files would be published as %s", name).WithHint("run the command in a directory above both")
		}
		p.files[name] = f.Data
	}
}

// addDocuments puts each data file in a directory of its own, because data files can share a name. It returns the
// directories.
func (p *packer) addDocuments(files []policy.File) (dirs []string) {
	for _, f := range files {
		dirs = append(dirs, fmt.Sprintf(".data/%d", len(p.files)))
		p.addFiles(dirs[len(dirs)-1], f)
	}
	return dirs
}

// addPolicy adds a policy to the archive, under its own path if possible, because exceptions may name that path.
func (p *packer) addPolicy(src policy.Source) (entry, error) {
	name, full := filepath.ToSlash(filepath.Clean(src.Path)), src.Path
	if !filepath.IsAbs(full) {
		full = filepath.Join(p.root, full)
	}
	if !filepath.IsLocal(name) || name == "." {
		name = filepath.Base(full)
	}
	e := entry{Path: name, Facts: p.addDocuments(src.Rego.Facts), BuiltinErrors: src.Rego.BuiltinErrors}
	tests, err := readTests(p.root, src)
	if err != nil {
		return e, err
	}
	for _, f := range tests.fixtures {
		p.addFiles(repo.FixtureDir("", name), policy.File{Name: f.Name + ".json", Data: f.Plan})
		if f.HasWant {
			p.addFiles(repo.FixtureDir("", name), policy.File{Name: f.Name + ".want", Data: f.Want})
		}
	}
	if src.Bundle != nil {
		data, err := repo.ReadBundle(p.root, src.Path)
		p.addFiles(".", policy.File{Name: name, Data: data})
		if err != nil || src.Bundle.Evaluator != "" { // an Assize bundle stores its settings
			return e, err
		}
		own, err := repo.ReadPolicy(p.root, src.Path)
		if err != nil {
			return e, err
		}
		src.Rego.Data = src.Rego.Data[len(own.Rego.Data):]
	} else if info, err := os.Stat(full); err == nil && info.IsDir() {
		p.addFiles(name, slices.Concat(src.Files, tests.mocks)...)
	} else {
		p.addFiles(path.Dir(name), slices.Concat(src.Files, tests.rego, tests.mocks)...)
	}
	e.Data, e.Namespaces, e.AllNamespaces, e.InputShape = p.addDocuments(src.Rego.Data), src.Rego.Namespaces, src.Rego.AllNamespaces, src.Rego.InputShape
	return e, nil
}

func (p *packer) buildArchive() ([]byte, error) {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	entries := tar.NewWriter(compressed)
	for _, name := range slices.Sorted(maps.Keys(p.files)) {
		if err := entries.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(p.files[name]))}); err != nil {
			return nil, err
		}
		_, _ = entries.Write(p.files[name]) // Close reports the error
	}
	err := errors.Join(p.err, entries.Close(), compressed.Close())
	return out.Bytes(), err
}
