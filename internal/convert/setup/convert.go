package setup

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// readYAML returns the top-level mapping of a file. An empty file is an empty mapping.
func (t *tree) readYAML(name string) (*yaml.Node, error) {
	data, err := t.readFile(name)
	if err != nil {
		return nil, cannotConvert(name, err)
	}
	return parseYAML(name, data)
}

func parseYAML(name string, data []byte) (*yaml.Node, error) {
	var doc yaml.Node
	err := yaml.Unmarshal(data, &doc)
	var value any
	if err == nil {
		err = doc.Decode(&value) // rejects duplicate keys and excessive aliasing
	}
	switch {
	case err != nil:
		return nil, cannotConvert(name, err)
	case value == nil:
		return &yaml.Node{Kind: yaml.MappingNode}, nil
	case doc.Content[0].Kind != yaml.MappingNode:
		return nil, cannotConvert(name, errors.New("expected keys and values at the top level"))
	}
	return doc.Content[0], nil
}

// goType matches the part of a YAML error that only a programmer can read.
var goType = lazy.Regexp(`cannot unmarshal !!(\w+).*`)

func cannotConvert(name string, err error) error {
	if mismatch, ok := errors.AsType[*yaml.TypeError](err); ok {
		err = errors.New(goType().ReplaceAllString(strings.Join(mismatch.Errors, "\n"), "this key does not take a value of the type $1"))
	}
	return problem.New(api.Invalid, "cannot convert %s: %w", name, err).WithHint("fix or remove the file and run `assize init` again; nothing was written")
}

// convertStackorder copies StackOrder's files, whose keys mean the same in Assize.
func (d *draft) convertStackorder() error {
	if d.exists(repo.StackorderFile) {
		keys, err := d.copyKeys(repo.StackorderFile, func(text []byte) error {
			root, err := settings.ParseRoot(repo.ConfigName, text)
			if err == nil && len(root.Policies) > 0 {
				return errors.New("not a key of StackOrder")
			}
			return err
		})
		if err != nil {
			return err
		}
		d.rootKeys, d.converted = keys, append(d.converted, repo.StackorderFile)
	}
	for _, name := range d.files {
		if path.Base(name) != repo.StackorderDirectoryFile {
			continue
		}
		keys, err := d.copyKeys(name, func(text []byte) error { _, err := settings.ParseDirectory(repo.DirectoryConfigName, text); return err })
		if err != nil {
			return err
		}
		d.copied[path.Dir(name)] = []byte(wrapComment("Written by `assize init` from .stackorder.yaml.") + encodeYAML(keys))
	}
	if d.exists(".stackorder/hooks") {
		d.unconverted.add("move the scripts to .assize/hooks and rename their STACKORDER_* variables to ASSIZE_*"+withoutStateChanges, ".stackorder/hooks")
	}
	return nil
}

// maxCopiedKeys bounds the top-level keys of a file, each of which is checked separately.
const maxCopiedKeys = 100

// copyKeys returns the top-level keys that check accepts, with their comments,
// and lists the others as unconverted.
func (d *draft) copyKeys(name string, check func([]byte) error) (*yaml.Node, error) {
	all, err := d.readYAML(name)
	if err != nil {
		return nil, err
	}
	if len(all.Content) > 2*maxCopiedKeys {
		return nil, cannotConvert(name, fmt.Errorf("more than %d top-level keys", maxCopiedKeys))
	}
	kept := &yaml.Node{Kind: yaml.MappingNode}
	for pair := range slices.Chunk(all.Content, 2) {
		if pair[1].Tag == "!!null" {
			continue
		}
		if pair[0].Value == "tool_version" && pair[1].Kind == yaml.ScalarNode {
			pair[1].SetString(pair[1].Value) // keep a version such as 1.10 as a string, because YAML would read it as a number
		}
		kept.Content = append(kept.Content, pair...)
		if pair[0].Value == "apply" && pair[1].Kind == yaml.MappingNode && len(pair[1].Content) <= 2*maxCopiedKeys {
			d.dropInvalidApplyKeys(name, kept, pair[1], check)
		}
		if err := check([]byte(encodeYAML(kept))); err != nil {
			kept.Content = kept.Content[:len(kept.Content)-2]
			d.unconverted.add(errorReason(err), fmt.Sprintf("%s:%d %s", name, pair[0].Line, pair[0].Value))
		}
	}
	return kept, nil
}

// dropInvalidApplyKeys removes and lists the keys of a document's apply section that check refuses,
// so that the requirements beside them are kept.
func (d *draft) dropInvalidApplyKeys(name string, document, section *yaml.Node, check func([]byte) error) {
	all := section.Content
	section.Content = nil
	for pair := range slices.Chunk(all, 2) {
		section.Content = append(section.Content, pair...)
		if err := check([]byte(encodeYAML(document))); err != nil {
			section.Content = section.Content[:len(section.Content)-2]
			d.unconverted.add(errorReason(err), fmt.Sprintf("%s:%d apply.%s", name, pair[0].Line, pair[0].Value))
		}
	}
}

var position = lazy.Regexp(`(?m)^\S*:\d+:\d+: `)

// errorReason returns a settings error without its positions, which refer to generated text.
func errorReason(err error) string {
	return strings.ReplaceAll(position().ReplaceAllString(err.Error(), ""), "\n", "; ")
}

// convertConftest adds a policy entry for each policy path of conftest.toml.
func (d *draft) convertConftest() error {
	c, err := repo.ReadConftest(d.root.Name())
	if c == nil || err != nil {
		return err
	}
	d.converted = append(d.converted, repo.ConftestFile)
	entry := policyEntry{Data: d.conftestPaths(c.Data), AllNamespaces: c.AllNamespaces}
	if !c.AllNamespaces {
		entry.Namespaces = c.Namespaces
	}
	if c.NoFail {
		entry.Enforcement = string(api.Advisory)
	}
	for _, entry.Path = range d.conftestPaths(c.Policy) {
		d.policies = append(d.policies, entry)
	}
	skipped := map[string]bool{"combine": c.Combine, "fail-on-warn": c.FailOnWarn, "no-color": c.NoColor, "output": c.Output != ""}
	for _, key := range c.Unsupported {
		skipped[key] = true
	}
	for key, set := range skipped {
		if set {
			d.unconverted.add(noEquivalent, repo.ConftestFile+" "+key)
		}
	}
	return nil
}

const noEquivalent = "no equivalent in assize.yaml"

// conftestPaths returns the paths from conftest.toml that are inside the repository. It keeps a path that does not
// exist, so that plans fail until the path exists, rather than pass unchecked.
func (d *draft) conftestPaths(names []string) (inside []string) {
	for _, name := range names {
		clean, ok := resolvePath(".", name)
		if !ok {
			d.unconverted.add("outside the repository; copy it in and add it under policies", repo.ConftestFile+" "+name)
			continue
		}
		if !d.exists(clean) {
			d.review.add("named by conftest.toml but missing; plans fail until it exists", clean)
		}
		inside = append(inside, clean)
	}
	return inside
}
