package rules

import (
	"cmp"
	"fmt"
	"path"

	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/strict"
)

// Load reads every rule of a policy, in the order of its files. All errors are reported together,
// with positions: a misspelt rule that loads is worse than none, because it gives a false pass
// (docs/reference/rules.md#file-format).
func Load(src policy.Source) ([]Rule, error) {
	l := loader{ids: map[string]string{}, built: src.Stored || src.Bundle != nil}
	var loaded []Rule
	for _, f := range src.Files {
		loaded = append(loaded, l.readFile(shownName(src, f), f.Data)...)
	}
	if l.Len() == 0 && len(loaded) == 0 { // the policy has no files at all
		l.Add(src.Path, 1, 1, "no rules; a policy without rules would pass everything")
	}
	if err := l.Err("correct the file; `assize policy schema rules` prints a JSON Schema that lets an editor check it"); err != nil {
		return nil, err
	}
	return loaded, nil
}

// shownName returns a path with which the user can open the file.
func shownName(src policy.Source, f policy.File) string {
	if f.Name == path.Base(src.Path) || f.Name == src.Path || src.Path == "" {
		return cmp.Or(src.Path, f.Name)
	}
	return path.Join(src.Path, f.Name)
}

// A loader collects a policy's errors.
type loader struct {
	strict.Diagnostics
	ids   map[string]string // position of each id's first use
	built bool              // see [ruleReader]
}

// readFile reads the rules of one file. The $schema key is for editors.
func (l *loader) readFile(name string, src []byte) []Rule {
	first := l.Len()
	root, ok := l.Read(name, src)
	if !ok {
		return nil
	}
	items, ok := l.Items(name, root, "rules", "$schema")
	if ok && len(items.Items) == 0 {
		l.Add(name, items.Line, items.Column, "no rules; a policy without rules would pass everything")
	}
	var loaded []Rule
	for i, n := range items.Items {
		r := ruleReader{strict.ObjectReader{Diagnostics: &l.Diagnostics, File: name, Called: fmt.Sprintf("rule %d", i+1), Start: n}, l.ids, l.built}
		loaded = append(loaded, r.readRule(n))
	}
	l.Sort(first)
	return loaded
}
