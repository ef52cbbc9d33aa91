package mcp

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A pinned holds private copies of the server's policies, taken at startup and used for every
// evaluation. Later changes to the originals have no effect (docs/reference/mcp.md#policies).
type pinned struct {
	dir   string
	files []policy
}

// A policy is one of the policies given at startup.
type policy struct {
	name   string // the policy's path as it was given at startup
	copy   string
	digest string // the digest of the policy file, or of all names and contents in a policy directory
}

// pinPolicies makes a private copy of every policy. The paths must be absolute, because a relative path would depend on
// the directory in which the MCP server happens to start.
func pinPolicies(paths []string) (*pinned, error) {
	if len(paths) == 0 {
		return nil, problem.New(api.Invalid, "--policy is required").
			WithHint("pass at least one policy: assize mcp --policy /absolute/path/no-delete.cue")
	}
	dir, err := os.MkdirTemp("", "assize-mcp-")
	if err != nil {
		return nil, problem.New(api.Unavailable, "cannot create a temporary directory for the policies: %w", err)
	}
	p := &pinned{dir: dir}
	for i, path := range paths {
		file, err := p.copyPolicy(path, i)
		if err != nil {
			p.close()
			return nil, err
		}
		p.files = append(p.files, file)
	}
	return p, nil
}

func (p *pinned) close() { _ = os.RemoveAll(p.dir) }

// copyPolicy copies one policy.
func (p *pinned) copyPolicy(path string, i int) (policy, error) {
	if !filepath.IsAbs(path) {
		return policy{}, problem.New(api.Invalid, "invalid --policy %q: must be an absolute path", path).
			WithHint("use the full path; a relative path would depend on the directory in which the client starts the server")
	}
	to := filepath.Join(p.dir, strconv.Itoa(i), filepath.Base(path))
	digest, err := readPolicy(path, func(rel string, data []byte) error {
		into := filepath.Join(to, rel)
		return errors.Join(os.MkdirAll(filepath.Dir(into), 0o700), os.WriteFile(into, data, 0o600))
	})
	if err != nil {
		return policy{}, problem.New(api.NotFound, "cannot read policy %s: %w", path, err)
	}
	return policy{name: path, copy: to, digest: digest}, nil
}

// readPolicy visits each file of a policy, and returns the digest of all of them.
func readPolicy(path string, visit func(rel string, data []byte) error) (digest string, err error) {
	h := sha256.New()
	err = filepath.WalkDir(path, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		rel, err := filepath.Rel(path, name)
		if err != nil {
			return err
		}
		data, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		if rel == "." {
			h.Write(data)
		} else {
			fmt.Fprintf(h, "%q %d\n%s\n", filepath.ToSlash(rel), len(data), data)
		}
		return visit(rel, data)
	})
	return fmt.Sprintf("sha256:%x", h.Sum(nil)), err
}

// verifyCopies returns an error if a copy has changed since startup. The assistant's applies run as the
// same user and could modify the copies.
func (p *pinned) verifyCopies() error {
	for _, file := range p.files {
		digest, err := readPolicy(file.copy, func(string, []byte) error { return nil })
		if err != nil || digest != file.digest {
			return problem.New(api.Conflict, "the server's copy of the policy %s was changed", file.name).
				WithHint("plan and apply are disabled; ask the server's operator to investigate the change and restart the server")
		}
	}
	return nil
}

func (p *pinned) copyPaths() []string {
	var all []string
	for _, file := range p.files {
		all = append(all, file.copy)
	}
	return all
}

// policyFlags returns the flags that make a command evaluate the copies besides the repository's policies.
func (p *pinned) policyFlags() []string {
	var all []string
	for _, file := range p.files {
		all = append(all, "--add-policy", file.copy)
	}
	return all
}

// restorePaths replaces the copies' paths in output with the original policy names.
func (p *pinned) restorePaths(text string) string {
	var pairs []string
	for _, file := range slices.Backward(p.files) {
		pairs = append(pairs, file.copy, file.name)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
