package repo

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ConftestName is the name of conftest's configuration file.
const ConftestName = "conftest.toml"

// Conftest holds the settings of a conftest.toml. Paths are relative to its
// directory.
type Conftest struct {
	Policy, Data, Namespaces []string
	AllNamespaces, Combine   bool

	FailOnWarn, NoFail, NoColor bool
	Output                      string

	Unsupported []string // keys that have no equivalent, sorted
}

// ReadConftest reads the conftest.toml in dir. It returns nil if there is none.
func ReadConftest(dir string) (*Conftest, error) {
	data, err := readAtMost(filepath.Join(dir, ConftestName), maxPolicyBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, readError(ConftestName, err)
	}
	var values map[string]any
	if err := toml.Unmarshal(bytes.TrimPrefix(data, []byte("\ufeff")), &values); err != nil {
		if syntax, ok := errors.AsType[*toml.DecodeError](err); ok {
			line, column := syntax.Position()
			return nil, problem.New(api.Invalid, "%s:%d:%d: %w", ConftestName, line, column, err)
		}
		return nil, problem.New(api.Invalid, "%s: %w", ConftestName, err)
	}
	c := &Conftest{Policy: []string{"policy"}}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if want, ok := c.setOption(key, values[key]); !ok {
			return nil, problem.New(api.Invalid, "%s: invalid %s: must be %s", ConftestName, key, want)
		}
	}
	return c, nil
}

// setOption stores one setting. It returns the expected type and whether value has it.
func (c *Conftest) setOption(key string, value any) (want string, ok bool) {
	fields := map[string]any{
		"policy": &c.Policy, "data": &c.Data, "namespace": &c.Namespaces, "all-namespaces": &c.AllNamespaces,
		"combine": &c.Combine, "fail-on-warn": &c.FailOnWarn, "no-fail": &c.NoFail, "no-color": &c.NoColor, "output": &c.Output,
		"rego-version": new(string), // accepted and ignored, because the Rego version is detected per file
	}
	switch field := fields[strings.ToLower(key)].(type) {
	case *bool:
		*field, ok = value.(bool)
		return "true or false", ok
	case *string:
		*field, ok = value.(string)
		return "a string", ok
	case *[]string:
		*field, ok = conftestList(value)
		return "a string or a list of strings", ok
	}
	c.Unsupported = append(c.Unsupported, key)
	return "", true
}

// conftestList accepts a list or a comma-separated string, as conftest does.
func conftestList(value any) (list []string, ok bool) {
	if text, ok := value.(string); ok {
		return strings.FieldsFunc(text, func(r rune) bool { return r == ',' }), true
	}
	items, ok := value.([]any)
	for _, item := range items {
		text, ok := item.(string)
		if !ok {
			return nil, false
		}
		list = append(list, text)
	}
	return list, ok
}

// ConftestApplies reports whether dir has a conftest.toml and the policies at paths
// include Rego, all of it as plain files inside dir.
func ConftestApplies(dir string, paths []string) (applies bool) {
	if _, err := os.Lstat(filepath.Join(dir, ConftestName)); err != nil {
		return false
	}
	for _, path := range SplitPaths(dir, paths) {
		src, err := ReadPolicyAs(dir, path, api.Rego)
		if err != nil {
			continue // the policy is not Rego, or has an error that evaluation will report
		}
		if src.Bundle != nil || !filepath.IsLocal(path) {
			return false
		}
		applies = true
	}
	return applies
}
