package selection

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/go-version"
	"github.com/pelletier/go-toml/v2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A VersionFile is a file of a version manager.
type VersionFile struct {
	Name string // relative to the directory that it applies to
	Tool string // the tool whose version it names; "" if it lists versions by tool

	parse func(text, tool string) (string, error)
}

// VersionFiles returns the files of tfenv, tofuenv, tenv, tfswitch, mise and asdf, in order of precedence.
func VersionFiles() []VersionFile {
	return []VersionFile{
		{".opentofu-version", Tofu, parseSingleVersion},
		{".terraform-version", Terraform, parseSingleVersion},
		{".tfswitchrc", Terraform, parseSingleVersion},
		{".tfswitch.toml", "", parseTfswitch},
		{".mise.toml", "", parseMise},
		{"mise.toml", "", parseMise},
		{"mise/config.toml", "", parseMise},
		{".mise/config.toml", "", parseMise},
		{".config/mise.toml", "", parseMise},
		{".config/mise/mise.toml", "", parseMise},
		{".config/mise/config.toml", "", parseMise},
		{".tool-versions", "", parseToolVersions},
	}
}

// versionIn returns the version that the files of one directory name for a tool.
func (r *reader) versionIn(dir, tool string) (Claim, error) {
	for _, kind := range VersionFiles() {
		if kind.Tool != "" && kind.Tool != tool {
			continue
		}
		file := path.Join(dir, kind.Name)
		text, err := r.readText(file)
		if err != nil {
			return Claim{}, err
		}
		switch v, err := kind.parse(text, tool); {
		case err != nil:
			return Claim{}, problem.New(api.Invalid, "cannot read %s: %w", displayName(file), err).WithHint("correct or remove the file")
		case v != "":
			return Claim{v, displayName(file)}, nil
		}
	}
	return Claim{}, nil
}

func parseSingleVersion(text, _ string) (string, error) {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if fields := strings.Fields(line); len(fields) > 0 {
			return strings.Join(fields, " "), nil
		}
	}
	return "", nil
}

// parseTfswitch reads the version in a .tfswitch.toml. The version is for Terraform, unless the key product names another tool.
func parseTfswitch(text, tool string) (string, error) {
	var config struct{ Version, Product string }
	if text != "" && toml.Unmarshal([]byte(text), &config) != nil {
		return "", errors.New("invalid TOML, or version or product is not a string")
	}
	if !strings.EqualFold(cmp.Or(config.Product, Terraform), pluginName(tool)) {
		return "", nil
	}
	return config.Version, nil
}

// pluginName returns a tool's name in asdf and mise.
func pluginName(tool string) string { return strings.ToLower(Product(tool)) }

func parseToolVersions(text, tool string) (string, error) {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if fields := strings.Fields(line); len(fields) > 1 && (fields[0] == pluginName(tool) || fields[0] == tool) {
			return asdfVersion(fields[1]), nil // further versions on the line are only fallbacks
		}
	}
	return "", nil
}

// parseMise reads a tool's entry in the [tools] table of a mise file. The entry is a version, a table with a
// version, or a list of either.
func parseMise(text, tool string) (string, error) {
	if !strings.Contains(text, tool) {
		return "", nil
	}
	var config struct{ Tools map[string]any }
	if toml.Unmarshal([]byte(text), &config) != nil {
		return "", errors.New("invalid TOML") // the parser's message can quote secrets in [env]
	}
	for _, name := range slices.Sorted(maps.Keys(config.Tools)) {
		// A tool's name can start with a mise backend, as in aqua:hashicorp/terraform.
		if short := name[strings.LastIndexAny(name, ":/")+1:]; short != pluginName(tool) && short != tool {
			continue
		}
		entry := config.Tools[name]
		if list, ok := entry.([]any); ok && len(list) > 0 {
			entry = list[0]
		}
		if table, ok := entry.(map[string]any); ok {
			entry = table["version"]
		}
		if v, ok := entry.(string); ok {
			return asdfVersion(v), nil
		}
		return "", fmt.Errorf("the version of %s must be a string", pluginName(tool))
	}
	return "", nil
}

// asdfVersion translates a version of .tool-versions to the syntax of tfenv.
func asdfVersion(text string) string {
	if text == "system" {
		return "latest"
	}
	return strings.TrimPrefix(strings.TrimPrefix(text, "latest:"), "prefix:")
}

// ancestorDirs lists the stack's directory and those above it, nearest first.
func (r *reader) ancestorDirs() []string {
	dirs := []string{r.dir}
	for dir := r.dir; dir != path.Dir(dir); dir = path.Dir(dir) {
		dirs = append(dirs, path.Dir(dir))
	}
	return dirs
}

// versionFileTool returns the tool that the version files of the nearest directory name. If that directory has
// versions for both tools, it returns no tool.
func (r *reader) versionFileTool() (Claim, error) {
	for _, dir := range r.ancestorDirs() {
		var found []Claim
		for _, tool := range []string{Tofu, Terraform} {
			if v, err := r.versionIn(dir, tool); err != nil {
				return Claim{}, err
			} else if v.Value != "" {
				found = append(found, Claim{tool, v.Source})
			}
		}
		if len(found) == 1 {
			return found[0], nil
		} else if len(found) > 1 {
			break
		}
	}
	return Claim{}, nil
}

// versionFileRequirement returns the requirement of the nearest version file for a tool.
func (r *reader) versionFileRequirement(tool string, required []Requirement) (Requirement, error) {
	for _, dir := range r.ancestorDirs() {
		v, err := r.versionIn(dir, tool)
		if err != nil {
			return Requirement{}, err
		}
		if v.Value != "" {
			text, err := expandKeyword(v, Candidate{tool, required})
			return Requirement{text, v.Source, FromVersionFile}, err
		}
	}
	return Requirement{}, nil
}

var partialVersion = lazy.Regexp(`^v?\d+(\.\d+)?$`)

// expandKeyword turns the text of a version file, which may be a keyword such as min-required, into a
// requirement's text. It returns "" if any version will do.
func expandKeyword(v Claim, required Candidate) (string, error) {
	switch text := v.Value; {
	case text == "latest", text == "latest-stable", text == "latest-allowed":
		return "", nil
	case text == "min-required":
		if lowest := required.lowestVersion(); lowest != "" {
			return lowest, nil
		}
		return "", problem.New(api.Invalid, "%s says min-required, but no required_version gives a lowest version", v.Source).
			WithHint(`add one, such as required_version = ">= 1.9.0", or name a version in the file`)
	case strings.HasPrefix(text, patternPrefix):
		text = strings.ReplaceAll(text, `\+`, "+") // tfenv's patterns use grep's basic syntax, whose \+ is written + in Go
		if _, err := regexp.Compile(strings.TrimPrefix(text, patternPrefix)); err == nil && len(text) <= requirementMax {
			return text, nil
		}
	case partialVersion().MatchString(text) && len(text) <= requirementMax:
		return "~> " + strings.TrimPrefix(text, "v") + ".0", nil
	default:
		if text, ok := normalizeConstraint(text); ok {
			return text, nil
		}
	}
	return "", problem.New(api.Invalid, "invalid version %.40q in %s", v.Value, v.Source).
		WithHint("use a version, a constraint, latest, latest:REGEX, latest-allowed or min-required, of at most %d characters", requirementMax)
}

var lowerBound = lazy.Regexp(`(?:^|,)\s*(?:>=|~>|=)?\s*v?(\d+(?:\.\d+){0,2})`)

// lowestVersion returns the greatest inclusive lower bound of the requirements, or "".
func (c Candidate) lowestVersion() string {
	var lowest *version.Version
	for _, r := range c.Requirements {
		for _, match := range lowerBound().FindAllStringSubmatch(r.Text, -1) {
			if v, err := version.NewVersion(match[1]); err == nil && (lowest == nil || v.GreaterThan(lowest)) {
				lowest = v
			}
		}
	}
	switch {
	case lowest == nil:
		return ""
	case c.Tool == Tofu && satisfiesConstraint(lowest.String(), "< "+firstTofuRelease):
		return firstTofuRelease
	}
	return lowest.String()
}
