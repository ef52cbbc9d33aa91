package policyset

import (
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The names of the uploaded archive and its contents in a build's directory.
const (
	sourceArchive = "policy.tar.gz"
	sourceDir     = "policy"
)

// unpackArchive stores and extracts an archive in dir, and returns the names of its files.
func unpackArchive(dir string, source io.Reader) (names []string, err error) {
	if err := writeFile(filepath.Join(dir, sourceArchive), source); err != nil {
		return nil, errors.New(err.Error()) // not a problem of the source, so the build is retried
	}
	archive, err := os.Open(filepath.Join(dir, sourceArchive))
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	err = walkArchive(archive, func(name string, size int64, content io.Reader) error {
		if size > policyMax {
			return invalidArchive("%.100q exceeds %d MiB", name, policyMax>>20)
		}
		names = append(names, name)
		err := writeFile(filepath.Join(dir, sourceDir, name), content)
		if err != nil && !errors.Is(err, syscall.ENOSPC) {
			return invalidArchive("%.100q is damaged, or its name cannot be used", name)
		}
		return err
	})
	if err == nil && len(names) == 0 {
		err = invalidArchive("it is empty")
	}
	return names, err
}

func writeFile(name string, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close())
}

// loadSet reads an unpacked archive as the CLI reads a checkout. It also returns the
// directory in which the policies' paths begin.
func loadSet(dir string, names []string) (s set.Set, root string, err error) {
	if slices.Contains(names, repo.ConfigName) {
		root = filepath.Join(dir, sourceDir)
		s, err = loadConfigured(root)
		return s, root, err
	}
	if slices.Contains(names, ".manifest") {
		src, err := repo.ReadPolicy(dir, sourceArchive)
		return set.Set{Policies: []set.Policy{{Source: src}}}, dir, err
	}
	for _, name := range names {
		if path.Ext(name) == ".want" || path.Base(name) == repo.ConfigName {
			return s, "", problem.New(api.Invalid, "%s would be ignored, because the archive has no %s at its root", name, repo.ConfigName).
				WithHint("add one that lists the policies, or use assize policy publish")
		}
	}
	src, err := repo.ReadPolicy(dir, sourceDir)
	if err == nil && src.Language == api.Rego && slices.ContainsFunc(names, isOPAData) {
		src.Rego.Data, err = repo.ReadData(dir, sourceDir)
		src.Rego.Data = slices.DeleteFunc(src.Rego.Data, func(f policy.File) bool { return !isOPAData(f.Name) })
	}
	return set.Set{Policies: []set.Policy{{Source: src}}}, dir, err
}

func isOPAData(name string) bool {
	return slices.Contains([]string{"data.json", "data.yaml", "data.yml"}, path.Base(name))
}

func loadConfigured(root string) (s set.Set, err error) {
	// Create a .git directory, so that the search for assize.yaml in parent directories stops at root.
	if err := os.Mkdir(filepath.Join(root, ".git"), 0o700); err != nil {
		return s, err
	}
	cfg, _, err := repo.FindConfig(root)
	if err != nil {
		return s, err
	}
	if err := checkEntries(cfg.Settings); err != nil {
		return s, err
	}
	if err := checkPaths(cfg); err != nil {
		return s, err
	}
	if s, err = repo.LoadPolicies(root, repo.PolicyOptions{}); err != nil {
		return s, err
	}
	return s, set.ValidateExceptions(s.Exceptions)
}

// checkPaths keeps a configuration from reading too much, or outside its root.
func checkPaths(cfg repo.Config) error {
	paths := []string{cfg.Settings.Exceptions.Value}
	for _, p := range cfg.Settings.Policies {
		paths = slices.Concat(paths, []string{p.Path}, p.Data, p.Facts)
	}
	left := int64(2 * policyMax) // limits the total size, since policies can name the same files many times
	for _, name := range paths {
		if name == "" {
			continue
		}
		// Reject commas, because a path with a comma would later be split into several paths.
		if !filepath.IsLocal(name) || strings.Contains(name, ",") {
			return problem.New(api.Invalid, "invalid path %.100q in %s: must be inside the archive or repository and have no comma", name, repo.ConfigName)
		}
		left -= treeSize(filepath.Join(cfg.Root, name))
		if left < 0 {
			return tooMuchPolicy()
		}
	}
	return nil
}

// treeSize estimates the memory needed to read a file or directory.
func treeSize(root string) (size int64) {
	_ = filepath.Walk(root, func(name string, info os.FileInfo, err error) error {
		if err == nil { // an error is reported later, when the file is read
			size += info.Size() + int64(len(name))
		}
		return nil
	})
	return size
}

// checkEntries rejects settings that a policy set would otherwise ignore.
func checkEntries(root *settings.Root) error {
	if n := len(root.Policies) + len(root.Checks); n == 0 || n > policiesMax {
		return problem.New(api.Invalid, "%s must list 1 to %d policies", repo.ConfigName, policiesMax)
	}
	for _, p := range root.Policies {
		if len(p.Stacks)+len(p.ExcludeStacks) > 0 || p.Enforcement != api.HardMandatory {
			return problem.New(api.Invalid, "policy %s sets stacks or enforcement, which on a server belong to the attachment", p.Path).
				WithHint("publish it as a set of its own: assize policy publish NAME %s", p.Path)
		}
	}
	for _, c := range root.Checks {
		if len(c.Stacks)+len(c.ExcludeStacks) > 0 || c.Enforcement != api.HardMandatory {
			return problem.New(api.Invalid, "check %s sets stacks or enforcement, which on a server belong to the attachment", c.Name).
				WithHint("remove them, and pass --stack or --enforcement to assize policy attach")
		}
	}
	return nil
}
