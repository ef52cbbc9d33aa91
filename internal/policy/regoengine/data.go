package regoengine

import (
	"path"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/storage/inmem"
	"github.com/open-policy-agent/opa/v1/util"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/decision"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/textfile"
)

// loadDocuments validates the input options and reads the data and facts files.
func (c *compiledPolicy) loadDocuments() (err error) {
	o := c.options
	wrapped := slices.Contains(planWrappers, o.InputShape)
	switch {
	case !wrapped && o.InputShape != "" && o.InputShape != "root":
		return evaluationError("unknown input shape %q", o.InputShape).WithHint("shapes are root, plan, tfplan and terraform")
	case o.Combine && (c.contract != nil || wrapped || len(o.Facts) > 0):
		return evaluationError("--combine cannot be used with a decision, an input shape or facts").
			WithHint("check this policy in a separate command, without --combine")
	}
	if c.data, err = mergeData(o.Data); err != nil {
		return err
	}
	c.store = inmem.NewFromObject(c.data)
	legacy, words, err := legacyReading(o.Data)
	if err != nil {
		return err
	}
	if len(words) > 0 {
		data, err := mergeData(legacy)
		if err != nil {
			return err
		}
		c.legacyStore, c.ambiguous = inmem.NewFromObject(data), words
	}
	c.facts, err = mergeFacts(o.Facts)
	return err
}

// mergeFacts merges facts files like data files. Facts cannot replace the plan.
func mergeFacts(files []policy.File) (map[string]any, error) {
	facts, err := mergeDocuments(files, "facts", "input")
	if err != nil {
		return nil, err
	}
	for _, key := range slices.Concat(planWrappers, planKeys) {
		if _, ok := facts[key]; ok {
			return nil, evaluationError("a facts file sets input.%s, which is reserved for the plan", key).
				WithHint("keep only keys that describe the run, such as tfrun, run or spacelift")
		}
	}
	_, words, err := legacyReading(files)
	if len(words) > 0 {
		err = ambiguousYAML(words)
	}
	return facts, err
}

func mergeData(files []policy.File) (map[string]any, error) {
	return mergeDocuments(files, "data", "data")
}

// mergeDocuments merges data files as conftest does: a directory's documents go under its name in
// data, the file's own name does not matter, and two files may share a key only where both hold an
// object. A key with two values is an error in conftest too: which one wins would depend on the
// order of the files.
func mergeDocuments(files []policy.File, kind, rootName string) (map[string]any, error) {
	root := map[string]any{}
	for _, f := range files {
		doc, err := readData(f)
		if err != nil {
			return nil, problem.New(api.Invalid, decision.ErrorPrefix+"%s file %s: %v", kind, f.Name, err)
		}
		if dir := path.Dir(f.Name); dir != "." {
			for _, name := range slices.Backward(strings.Split(dir, "/")) {
				doc = map[string]any{name: doc}
			}
		}
		top, ok := doc.(map[string]any)
		if !ok {
			return nil, problem.New(api.Invalid, decision.ErrorPrefix+"%s file %s must contain an object", kind, f.Name).
				WithHint("put its value under a key, or the file in a directory of that name")
		}
		if key := mergeObjects(root, top); key != "" {
			return nil, problem.New(api.Invalid, decision.ErrorPrefix+"%s file %s sets %s.%s, which another file sets too", kind, f.Name, rootName, key)
		}
	}
	return root, nil
}

// readData keeps numbers exact. A file is JSON by its name, as in conftest, else YAML: invalid JSON
// must not be accepted just because it is valid YAML.
func readData(f policy.File) (doc any, err error) {
	if f.Data, err = textfile.ToUTF8(f.Data); err != nil {
		return nil, err
	}
	if path.Ext(f.Name) == ".json" {
		err = util.UnmarshalJSON(f.Data, &doc)
	} else {
		err = util.Unmarshal(f.Data, &doc)
	}
	return doc, err
}

// mergeObjects adds b to a and returns the first path at which both have a value and one of them is not an
// object, or "".
func mergeObjects(a, b map[string]any) string {
	for _, key := range util.KeysSorted(b) {
		have, ok := a[key]
		if !ok {
			a[key] = b[key]
			continue
		}
		x, isObject := have.(map[string]any)
		y, both := b[key].(map[string]any)
		if !isObject || !both {
			return key
		}
		if rest := mergeObjects(x, y); rest != "" {
			return key + "." + rest
		}
	}
	return ""
}
