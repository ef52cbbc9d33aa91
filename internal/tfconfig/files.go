package tfconfig

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// splitName divides a file's name, such as main.tofu.json, into the stem main, the language .tofu
// and the syntax .json. The syntax is "" for a name that does not end in .json.
func splitName(name string) (stem, language, syntax string) {
	native := strings.TrimSuffix(name, ".json")
	language = path.Ext(native)
	return strings.TrimSuffix(native, language), language, name[len(native):]
}

// HasExtension reports whether a file name or path ends in .tf, .tofu, .tf.json or .tofu.json.
// Unlike [IsConfiguration], it also accepts hidden files.
func HasExtension(name string) bool {
	_, language, _ := splitName(name)
	return language == ".tf" || language == ".tofu"
}

// IsConfiguration reports whether OpenTofu or Terraform may load a file with this base name as part of a module.
// Both tools skip hidden files. Editor backups, such as main.tf~ and #main.tf#, have the wrong extension.
func IsConfiguration(base string) bool { return HasExtension(base) && !strings.HasPrefix(base, ".") }

// IsJSON reports whether a file name or path selects HCL's JSON syntax.
func IsJSON(name string) bool { return strings.HasSuffix(name, ".json") }

// IsNative reports whether a file name or path ends in .tf or .tofu, the extensions of HCL's native syntax.
func IsNative(name string) bool { return HasExtension(name) && !IsJSON(name) }

// IsTofuOnly reports whether a file name or path ends in .tofu or .tofu.json. Terraform ignores such files.
func IsTofuOnly(name string) bool {
	_, language, _ := splitName(name)
	return language == ".tofu"
}

// IsOverride reports whether a configuration file is an override file, such as override.tf or
// app/test_override.tf.json. The tools merge its blocks into the blocks of the module's other files.
func IsOverride(name string) bool {
	stem, _, _ := splitName(path.Base(name))
	return stem == "override" || strings.HasSuffix(stem, "_override")
}

// Counterpart returns main.tofu for main.tf and main.tf for main.tofu. It maps .tf.json and .tofu.json files in the same way.
// If a module has both files, OpenTofu loads only the .tofu file, and Terraform only the .tf file.
func Counterpart(name string) string {
	stem, language, syntax := splitName(name)
	if language == ".tofu" {
		return stem + ".tf" + syntax
	}
	return stem + ".tofu" + syntax
}

// Files returns the files that a tool loads as a module, given the sorted base names of a directory's files.
// Override files come last, which is the order in which the tool merges the files.
// Any tool but "terraform" gets OpenTofu's rule, which covers the extensions of both tools.
func Files(names []string, tool string) []string {
	var primary, overrides []string
	for _, name := range names {
		switch {
		case !IsConfiguration(name):
		case tool == "terraform" && IsTofuOnly(name):
		case tool != "terraform" && !IsTofuOnly(name) && slices.Contains(names, Counterpart(name)):
		case IsOverride(name):
			overrides = append(overrides, name)
		default:
			primary = append(primary, name)
		}
	}
	return append(primary, overrides...)
}

// Loaded returns the sources without the files that a tool does not load; see [Files].
func Loaded(sources Sources, tool string) Sources {
	loaded := Sources{}
	for key, files := range sources {
		loaded[key] = map[string][]byte{}
		for _, name := range Files(slices.Sorted(maps.Keys(files)), tool) {
			loaded[key][name] = files[name]
		}
	}
	return loaded
}

// FileNames returns the names of a directory's entries, without its subdirectories.
func FileNames(entries []fs.DirEntry) (names []string) {
	for _, entry := range entries {
		if !entry.IsDir() {
			names = append(names, entry.Name())
		}
	}
	return names
}

// IsAutoVarFile reports whether the tools load a variable file with this base name without a -var-file option.
func IsAutoVarFile(base string) bool {
	native := strings.TrimSuffix(base, ".json")
	return native == "terraform.tfvars" || strings.HasSuffix(native, ".auto.tfvars")
}

// AutoVarFiles returns the variable files that the tools load without a -var-file option, given the base names
// of a root module's files. A value in a later file takes precedence over a value in an earlier file.
func AutoVarFiles(names []string) []string {
	var defaults, others []string
	for _, name := range names {
		switch {
		case !IsAutoVarFile(name):
		case strings.TrimSuffix(name, ".json") == "terraform.tfvars":
			defaults = append(defaults, name)
		default:
			others = append(others, name)
		}
	}
	slices.Sort(defaults)
	slices.Sort(others)
	return append(defaults, others...)
}

// IsLocalSource reports whether the source of a module call is a path relative to the calling module.
func IsLocalSource(source string) bool {
	return strings.HasPrefix(source, "./") || strings.HasPrefix(source, "../")
}
