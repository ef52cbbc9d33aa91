package preview

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/tofu"
)

// An addition holds the files added to a module in the mirror: an override file and, unless empty,
// a JSON file.
type addition struct{ override, locals string }

// buildOverrides returns the additions by module directory, and warnings for reads that cannot be
// overridden.
func (m *Mirroring) buildOverrides() (all map[string]addition, warnings []string, err error) {
	blocks, inJSON := map[string][]string{}, map[string][]scan.Read{}
	for _, r := range m.Reading.Reads {
		read, why := m.outputsFor(r)
		switch {
		case why != "":
			warnings = append(warnings, fmt.Sprintf("%s: %s.%s.%s is not previewed and reads the current state: %s", r.Position, r.Block, r.Kind, r.Name, why))
		case read != nil:
			blocks[r.Module] = append(blocks[r.Module], overrideBlock(r, read))
			if r.JSON {
				inJSON[r.Module] = append(inJSON[r.Module], r)
			}
		}
	}
	all = map[string]addition{}
	for module, texts := range blocks {
		a := addition{override: fmt.Sprintf("terraform {\n  required_providers {\n    %s = { source = %s }\n  }\n}\n\n", local, quoteLiteral(providerAddress(m.Tool))) +
			strings.Join(texts, "\n")}
		if reads := inJSON[module]; len(reads) > 0 {
			if a.locals, err = localsFile(reads); err != nil {
				return nil, nil, mirrorError(err)
			}
		}
		all[module] = a
	}
	return all, warnings, nil
}

// overrideBlock returns the override for the data block r, which makes it return the outputs in read.
func overrideBlock(r scan.Read, read map[string]Outputs) string {
	attributes := "  outputs = " + readExpression(r, read, Outputs.toExpression) + "\n"
	if r.Kind == "tfe_outputs" {
		attributes = "  values = " + readExpression(r, read, Outputs.toExpression) + "\n  nonsensitive_values = " + readExpression(r, read, Outputs.openExpression) + "\n"
	}
	return fmt.Sprintf("data %s %s {\n  provider = %s\n%s}\n", quoteLiteral(r.Kind), quoteLiteral(r.Name), local, attributes)
}

// readExpression returns the value that a block reads, for each of its instances.
func readExpression(r scan.Read, read map[string]Outputs, expression func(Outputs) string) string {
	text := expression(read[""])
	if r.Each {
		var items []string
		for _, key := range slices.Sorted(maps.Keys(read)) {
			items = append(items, quoteLiteral(key)+" = "+expression(read[key]))
		}
		text = "{\n  " + strings.Join(items, "\n  ") + "\n  }[each.key]"
	}
	switch {
	case r.JSON:
		text = "merge(local." + defaultsLocal(r) + ", " + text + ")"
	case r.Defaults != "":
		text = "merge(" + r.Defaults + "\n  , " + text + ")"
	}
	return text
}

// defaultsLocal names the local value that holds the defaults of a block in JSON syntax, which only
// another JSON file can reproduce.
func defaultsLocal(r scan.Read) string { return local + "_" + r.Kind + "_" + r.Name }

// localsFile returns a JSON file with the defaults of blocks written in JSON.
func localsFile(reads []scan.Read) (string, error) {
	all := map[string]json.RawMessage{}
	for _, r := range reads {
		all[defaultsLocal(r)] = json.RawMessage(r.Defaults)
	}
	text, err := json.Marshal(map[string]any{"locals": all})
	return string(text), err
}

// outputsFor returns the outputs that r will read, by each.key. Nil leaves r unchanged, and why
// explains it if r should have been overridden.
func (m *Mirroring) outputsFor(r scan.Read) (read map[string]Outputs, why string) {
	if len(m.Upstreams) == 0 {
		return nil, ""
	}
	read = map[string]Outputs{}
	for key, state := range r.States {
		if outputs, planned := m.Upstreams[state]; planned {
			read[key] = outputs
		}
	}
	switch {
	case r.States == nil:
		return nil, "its state address cannot be determined from the code"
	case len(read) == 0:
		return nil, ""
	case len(read) < len(r.States):
		return nil, "some of the stacks that it reads are not planned"
	case r.Block != "data":
		return nil, "it is not a data block"
	case r.JSON && r.Each: // each element may have different defaults
		return nil, "it combines for_each with defaults in JSON syntax"
	}
	return read, ""
}

// remoteModuleWarnings warns about remote modules that may read states. They are in the data directory, outside
// the repository's tree.
func (m *Mirroring) remoteModuleWarnings() (warnings []string, err error) {
	if len(m.Upstreams) == 0 {
		return nil, nil
	}
	modules, err := tofu.ReadModules(m.DataDir)
	if err != nil {
		return nil, mirrorError(err)
	}
	for _, module := range modules {
		dir := module.Dir
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(m.Root, m.Path, dir)
		}
		if rel, err := filepath.Rel(m.DataDir, dir); err != nil || !filepath.IsLocal(rel) {
			continue
		}
		if readsStates(dir) {
			warnings = append(warnings, fmt.Sprintf("module %s is remote and reads state: it sees the current outputs, not the planned ones", module.Key))
		}
	}
	return warnings, nil
}

// readsStates reports whether the configuration in dir mentions a data source that reads state.
func readsStates(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		if !scan.Matters(e.Name()) {
			return false
		}
		text, _ := os.ReadFile(path.Join(dir, e.Name()))
		return strings.Contains(string(text), "terraform_remote_state") || strings.Contains(string(text), "tfe_outputs")
	})
}
