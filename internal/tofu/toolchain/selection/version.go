package selection

import (
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/go-version"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	requirementMax   = 200 // the maximum length of a requirement, in characters
	firstTofuRelease = "1.6.0"
	patternPrefix    = "latest:"
)

var exactVersion = lazy.Regexp(`^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$`)

// IsExact reports whether text is one version, such as 1.9.0.
func IsExact(text string) bool { return exactVersion().MatchString(text) }

// A Kind is the origin of a [Requirement].
type Kind string

// The kinds of requirements.
const (
	FromSetting       Kind = "setting"
	FromVersionFile   Kind = "file"
	FromConfiguration Kind = "configuration"
	// FromTerraformFile is a required_version in a .tf file, when the tool is OpenTofu. Since 1.12, OpenTofu takes
	// such a constraint for a Terraform version and ignores it.
	FromTerraformFile Kind = "terraform-file"
)

// A Requirement restricts the version of a tool.
type Requirement struct {
	Text   string `json:"text"` // a version, a constraint or latest:REGEX
	Source string `json:"source"`
	Kind   Kind   `json:"kind"`
}

func (r Requirement) matchesVersion(v string) bool {
	if pattern, ok := strings.CutPrefix(r.Text, patternPrefix); ok {
		matched, _ := regexp.MatchString(pattern, v) // the pattern was validated when it was read
		return matched
	}
	if r.Kind == FromConfiguration || r.Kind == FromTerraformFile {
		return satisfiesConstraint(v, r.Text)
	}
	if IsExact(r.Text) {
		return r.Text == v
	}
	parsed, errVersion := version.NewVersion(v)
	constraints, err := version.NewConstraint(r.Text)
	return err == nil && errVersion == nil && constraints.Check(parsed)
}

// satisfiesConstraint checks a constraint as the tools do, without the version's prerelease suffix.
func satisfiesConstraint(v, constraint string) bool {
	parsed, errVersion := version.NewVersion(v)
	constraints, err := version.NewConstraint(constraint)
	return err == nil && errVersion == nil && constraints.Check(parsed.Core())
}

// normalizeConstraint returns a version or a constraint in its usual spelling.
func normalizeConstraint(text string) (string, bool) {
	if exact := strings.TrimLeft(text, "= v"); IsExact(exact) {
		return exact, len(text) <= requirementMax
	}
	_, err := version.NewConstraint(text)
	return strings.Join(strings.Fields(text), " "), err == nil && len(text) <= requirementMax
}

func parseSetting(setting Claim) (Requirement, error) {
	text := strings.TrimSpace(setting.Value)
	if text == "" || text == "latest" {
		return Requirement{}, nil
	}
	if partialVersion().MatchString(text) { // a partial version such as 1.9 stands for its whole series, as in a version file
		text = "~> " + strings.TrimPrefix(text, "v") + ".0"
	}
	text, ok := normalizeConstraint(text)
	if !ok {
		return Requirement{}, problem.New(api.Invalid, "invalid tool version %.40q in %s: must be latest, a version (1.9.0) or a constraint (~> 1.9.0) of at most %d characters",
			setting.Value, setting.Source, requirementMax)
	}
	return Requirement{text, setting.Source, FromSetting}, nil
}

// A Candidate is a tool and the requirements on its version, the most specific first.
type Candidate struct {
	Tool         string        `json:"tool"`
	Requirements []Requirement `json:"requirements,omitempty"`
}

// Unmet returns a requirement that rules out a version.
func (c Candidate) Unmet(v string) (Requirement, bool) {
	for _, r := range c.Requirements {
		if !r.matchesVersion(v) && (r.Kind != FromTerraformFile || !satisfiesConstraint(v, ">= 1.12.0")) {
			return r, true
		}
	}
	return Requirement{}, false
}

// Allows reports whether a version can run the stack.
func (c Candidate) Allows(v string) bool {
	_, unmet := c.Unmet(v)
	return !unmet
}

// prefersVersion reports whether a version meets every requirement, including a required_version that OpenTofu
// of that version would ignore.
func (c Candidate) prefersVersion(v string) bool {
	return !slices.ContainsFunc(c.Requirements, func(r Requirement) bool { return !r.matchesVersion(v) })
}

// Exact returns the only version that can run the stack, or "".
func (c Candidate) Exact() string {
	for _, r := range c.Requirements {
		if r.Kind != FromTerraformFile && IsExact(r.Text) && c.Allows(r.Text) {
			return r.Text
		}
	}
	return ""
}

// Wanted describes the required version for a message.
func (c Candidate) Wanted() string {
	var texts []string
	for _, r := range c.Requirements[:min(len(c.Requirements), 5)] {
		texts = append(texts, r.Text)
	}
	if exact := c.Exact(); exact != "" {
		return exact
	} else if len(texts) == 0 {
		return "latest"
	}
	return strings.Join(texts, ", ")
}

// Newest returns the newest stable release that can run the stack, or "".
func (c Candidate) Newest(releases []string) string {
	for _, accept := range []func(string) bool{c.prefersVersion, c.Allows} {
		var newest *version.Version
		for _, text := range releases {
			v, err := version.NewVersion(text)
			if err == nil && v.Core().String() == text && (newest == nil || v.GreaterThan(newest)) && accept(text) {
				newest = v
			}
		}
		if newest != nil {
			return newest.String()
		}
	}
	return ""
}

// A Program is an installed tool.
type Program struct{ Tool, Version string }

// Narrow keeps only the tool whose installed version equals the version in the state, if nothing else selects a tool.
func (c Choice) Narrow(installed []Program) Choice {
	wrote := slices.DeleteFunc(slices.Clone(c.Candidates), func(candidate Candidate) bool {
		return !slices.Contains(installed, Program{candidate.Tool, c.StateVersion})
	})
	if len(c.Candidates) > 1 && len(wrote) == 1 {
		c.Candidates, c.Reason = wrote, "the state's version"
	}
	return c
}

// Pick returns the index of the first installed program that can run the stack, or -1. A program that meets
// every requirement wins over a program that would ignore some of them.
func (c Choice) Pick(installed []Program) int {
	for _, accept := range []func(Candidate, string) bool{Candidate.prefersVersion, Candidate.Allows} {
		for _, candidate := range c.Candidates {
			i := slices.IndexFunc(installed, func(p Program) bool { return p.Tool == candidate.Tool && accept(candidate, p.Version) })
			if i >= 0 {
				return i
			}
		}
	}
	return -1
}

// Preferred returns the version requirements for the tool of program p with all of them made binding, including any
// required_version that p would ignore. It reports false if p meets all requirements, or if a setting or version file
// chose the version.
func (c Choice) Preferred(p Program) (Candidate, bool) {
	for _, candidate := range c.Candidates {
		if candidate.Tool != p.Tool || candidate.prefersVersion(p.Version) {
			continue
		}
		strict := Candidate{Tool: p.Tool}
		for _, r := range candidate.Requirements {
			if r.Kind == FromSetting || r.Kind == FromVersionFile {
				return Candidate{}, false
			}
			r.Kind = FromConfiguration
			strict.Requirements = append(strict.Requirements, r)
		}
		return strict, true
	}
	return Candidate{}, false
}
