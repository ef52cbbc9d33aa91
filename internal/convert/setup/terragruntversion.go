package setup

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

var pinnedVersion = lazy.Regexp(`(?m)^(terragrunt[ \t]*=?[ \t]*"?)?v?(\d+\.\d+\.\d+)"?[ \t]*\r?$`)

// terragruntVersion returns the version that the version files agree on, or "".
func (d *draft) terragruntVersion() string {
	byVersion := map[string]string{}
	for _, name := range d.files {
		base := path.Base(name)
		if !slices.Contains([]string{".terragrunt-version", ".tool-versions", "mise.toml", ".mise.toml"}, base) {
			continue
		}
		data, _ := d.readFile(name) // an unreadable file pins nothing
		for _, m := range pinnedVersion().FindAllStringSubmatch(strings.TrimPrefix(string(data), "\ufeff"), -1) {
			if (m[1] == "") == (base == ".terragrunt-version") {
				byVersion[m[2]] = name
			}
		}
	}
	for version, name := range byVersion {
		switch {
		case requiresOldTerragrunt(version):
			d.review.add(describeOldPin(version), name)
		case len(byVersion) > 1:
			d.review.add("pins another Terragrunt version than other files do; choose one for terragrunt.version", name)
		default:
			return version
		}
	}
	return ""
}

func describeOldPin(version string) string {
	return "pins Terragrunt " + version + ", but Assize needs 1.0 or later; upgrade, then set terragrunt.version"
}

var (
	// versionSetting matches terragrunt_version_constraint, and the version in an image, a pipeline or a version manager's file.
	versionSetting = lazy.Regexp(`(?im)^[^#/\n]*\b(?:\w+_)?(?:terragrunt|tg[-_]version)(?:[-_]version(?:_constraint)?)?["']?[ \t]*[:= ][ \t]*["']?([<>=~!v ]*\d[\d.,<>=~!v ]*)`)
	// versionFile matches the files that may have a versionSetting.
	versionFile = lazy.Regexp(`(?i)\.hcl$|dockerfile|atlantis.*\.ya?ml$|^\.github/workflows/|(\.tool-versions|mise\.toml)$`)
	// oldClause matches a part of a constraint that rules out 1.0 and all later versions.
	oldClause = lazy.Regexp(`(^|,)\s*((=|~>|<=?)?\s*v?0\.|<\s*v?1(\.0)*\s*(,|$))`)
)

func requiresOldTerragrunt(constraint string) bool { return oldClause().MatchString(constraint) }

// noteOldTerragrunt reports the files that pin Terragrunt to a version that is too old for Assize to run.
func (d *draft) noteOldTerragrunt() {
	pipelines, _ := fs.Glob(d.root.FS(), ".github/workflows/*") // the pattern is valid
	for _, name := range slices.Concat(d.files, pipelines) {
		if !versionFile().MatchString(name) {
			continue
		}
		data, _ := d.readFile(name) // an unreadable file pins nothing
		for _, m := range versionSetting().FindAllStringSubmatch(string(data), -1) {
			if version := strings.Trim(m[1], "v, "); requiresOldTerragrunt(version) {
				d.review.add(describeOldPin(version), name)
			}
		}
	}
}
