package selection

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

const (
	modulesMax = 1000 // the most local modules that are read
	listMax    = 200  // the most distinct requirements, and the most qualified providers, that are kept
)

var qualifiedSource = lazy.Regexp(`"(registry\.(?:terraform\.io|opentofu\.org)/[\w-]{1,64}/[\w-]{1,64})"`)

// A configFile is the part of a configuration file that matters for the selection.
type configFile struct {
	required   []Requirement     // required_version
	compatible []Requirement     // OpenTofu's language.compatible_with
	modules    map[string]string // sources by module name
	qualified  []string
	encrypts   bool
}

// mayMatter reports whether a file has a word that can affect the choice of a tool. Most files have none, and are not parsed.
func mayMatter(src []byte) bool {
	return slices.ContainsFunc([]string{"required_version", "compatible_with", "encryption", `"./`, `"../`, `"registry.`}, func(word string) bool {
		return bytes.Contains(src, []byte(word))
	})
}

// readConfiguration parses a file and caches the result. It ignores an unreadable or invalid file,
// because the tool reports such a file, and enforces every version constraint itself.
func (r *reader) readConfiguration(name string) *configFile {
	if f, ok := r.parsed[name]; ok {
		return f
	}
	f := &configFile{modules: map[string]string{}}
	r.parsed[name] = f
	text, _ := r.readText(name)
	src := []byte(text)
	if !mayMatter(src) {
		return f
	}
	for _, match := range qualifiedSource().FindAllStringSubmatch(text, listMax) {
		f.qualified = append(f.qualified, strings.ToLower(match[1]))
	}
	body, diagnostics := tfconfig.Parse(src, name)
	if diagnostics.HasErrors() {
		return f
	}
	for _, block := range tfconfig.FindBlocks(body, "terraform") {
		f.required = append(f.required, readConstraint(block.Body, "required_version")...)
		f.encrypts = f.encrypts || len(tfconfig.FindBlocks(block.Body, "encryption")) > 0
	}
	for _, language := range tfconfig.FindBlocks(body, "language") {
		for _, block := range tfconfig.FindBlocks(language.Body, "compatible_with") {
			f.compatible = append(f.compatible, readConstraint(block.Body, "opentofu")...)
		}
	}
	for _, block := range tfconfig.FindBlocks(body, "module", "name") {
		if source, _ := literalString(block.Body, "source"); source != "" {
			f.modules[block.Labels[0]] = source
		}
	}
	return f
}

// literalString returns an attribute that is a constant string.
func literalString(body hcl.Body, name string) (string, hcl.Range) {
	content, _, _ := body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: name}}})
	attribute := content.Attributes[name]
	if attribute == nil {
		return "", hcl.Range{}
	}
	text, isLiteral := tfconfig.LiteralString(attribute.Expr)
	if !isLiteral {
		return "", hcl.Range{}
	}
	return text, attribute.Range
}

func readConstraint(body hcl.Body, name string) []Requirement {
	text, at := literalString(body, name)
	text, ok := normalizeConstraint(text)
	if !ok {
		return nil
	}
	return []Requirement{{text, fmt.Sprintf("%s:%d", displayName(at.Filename), at.Start.Line), FromConfiguration}}
}

// moduleFiles returns the paths of the files that a tool loads from a directory. Override files come last.
func (r *reader) moduleFiles(dir, tool string) (files []string) {
	for _, name := range tfconfig.Files(r.fileNames(dir), tool) {
		files = append(files, path.Join(dir, name))
	}
	return files
}

// moduleDirs lists the stack's directory and the local modules that it calls, at any depth.
func (r *reader) moduleDirs(tool string) []string {
	dirs := []string{r.dir}
	for i := 0; i < len(dirs); i++ {
		sources := map[string]string{}
		for _, name := range r.moduleFiles(dirs[i], tool) {
			maps.Copy(sources, r.readConfiguration(name).modules)
		}
		for _, source := range slices.Sorted(maps.Values(sources)) {
			dir := path.Join(dirs[i], source)
			if tfconfig.IsLocalSource(source) && fs.ValidPath(dir) && len(dirs) < modulesMax && !slices.Contains(dirs, dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

// requiredVersions returns the distinct constraints of the stack and its local modules.
func (r *reader) requiredVersions(tool string) []Requirement {
	var all []Requirement
	for _, dir := range r.moduleDirs(tool) {
		for _, next := range r.moduleRequirements(dir, tool) {
			repeated := slices.ContainsFunc(all, func(r Requirement) bool { return r.Text == next.Text && r.Kind == next.Kind })
			if !repeated && len(all) < listMax {
				all = append(all, next)
			}
		}
	}
	return all
}

func (r *reader) moduleRequirements(dir, tool string) []Requirement {
	var required, compatible []Requirement
	for _, name := range r.moduleFiles(dir, tool) {
		f := r.readConfiguration(name)
		if tfconfig.IsOverride(name) && len(f.required) > 0 {
			required = nil
		}
		for _, next := range f.required {
			if tool == Tofu && !tfconfig.IsTofuOnly(name) {
				next.Kind = FromTerraformFile
			}
			required = append(required, next)
		}
		if tool == Tofu {
			compatible = append(compatible, f.compatible...)
		}
	}
	return append(compatible, required...)
}

// qualifiedProviders returns the provider addresses that are written with their registry.
func (r *reader) qualifiedProviders() []string {
	var sources []string
	for _, dir := range r.moduleDirs(Tofu) {
		for _, name := range r.moduleFiles(dir, Tofu) {
			sources = append(sources, r.readConfiguration(name).qualified...)
		}
	}
	slices.Sort(sources)
	sources = slices.Compact(sources)
	return sources[:min(len(sources), listMax)]
}

// tofuFile returns evidence that the stack needs OpenTofu if it has a .tofu file. A .tofu file that replaces a .tf file
// does not count, because a module uses such a pair to support both tools.
func (r *reader) tofuFile() Claim {
	names := r.fileNames(r.dir)
	for _, name := range names {
		if tfconfig.IsConfiguration(name) && tfconfig.IsTofuOnly(name) && !slices.Contains(names, tfconfig.Counterpart(name)) {
			return Claim{Tofu, displayName(path.Join(r.dir, name))}
		}
	}
	return Claim{}
}

// encryptionBlock returns evidence that the stack needs OpenTofu if one of its files has an encryption block, which
// Terraform would reject.
func (r *reader) encryptionBlock() Claim {
	for _, name := range r.moduleFiles(r.dir, Terraform) {
		if r.readConfiguration(name).encrypts {
			return Claim{Tofu, "the encryption block in " + displayName(name)}
		}
	}
	return Claim{}
}

var versionNumber = lazy.Regexp(`\d+(\.\d+){0,2}`)

// predatesTofu returns evidence that the stack uses Terraform if no release of OpenTofu meets a required_version. That
// evidence is weaker than any other, because OpenTofu 1.12 ignores the constraint, so a team that has migrated may have
// kept it.
func (r *reader) predatesTofu() Claim {
	for _, required := range r.requiredVersions(Tofu) {
		later := slices.ContainsFunc(versionNumber().FindAllString(required.Text, -1), func(v string) bool { return satisfiesConstraint(v, "> "+firstTofuRelease) })
		if required.Kind == FromTerraformFile && !later && !required.matchesVersion(firstTofuRelease) && !required.matchesVersion("1.6.1") {
			return Claim{Terraform, required.Source}
		}
	}
	return Claim{}
}

// OutsideModule returns the source of a module that the stack in dir calls from outside the tree of files, or
// "" if there is none.
func OutsideModule(files Files, dir, tool string) string {
	r := newReader(files, dir)
	for _, name := range r.moduleFiles(r.dir, tool) {
		for _, source := range slices.Sorted(maps.Values(r.readConfiguration(name).modules)) {
			if strings.HasPrefix(path.Join(r.dir, source)+"/", "../") {
				return source
			}
		}
	}
	return ""
}
