package vcslink

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

var (
	semanticVersion = lazy.Regexp(`^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-[0-9A-Za-z-]+(\.[0-9A-Za-z-]+)*)?(\+[0-9A-Za-z-]+(\.[0-9A-Za-z-]+)*)?$`)
	moduleWord      = lazy.Regexp(`^[0-9A-Za-z](?:[0-9A-Za-z_-]{0,62}[0-9A-Za-z])?$`)
)

// IsVersion reports whether text can be the version of a module.
func IsVersion(text string) bool { return len(text) <= 128 && semanticVersion().MatchString(text) }

// IsModuleWord reports whether text can be the name, provider or namespace of a module.
func IsModuleWord(text string) bool { return moduleWord().MatchString(text) }

// Version returns the module version that a tag publishes, or "".
func (l Link) Version(tag string) string {
	rest, prefixed := strings.CutPrefix(tag, l.TagPrefix)
	if version := strings.TrimPrefix(rest, "v"); prefixed && IsVersion(version) {
		return version
	}
	return ""
}

// MatchTags returns the tags that start runs of a stack, in the given order.
func (l Link) MatchTags(tags []string) ([]string, error) {
	pattern, err := regexp.Compile(l.TagsRegex)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return !pattern.MatchString(tag) }), nil
}

// ModuleName returns the name and provider of the module in a repository that is named
// terraform-PROVIDER-NAME.
func ModuleName(repository string) (name, provider string, err error) {
	parts := strings.SplitN(path.Base(repository), "-", 3)
	if len(parts) != 3 || parts[0] != "terraform" {
		return "", "", problem.New(api.Invalid, "the repository is not named terraform-PROVIDER-NAME").WithHint("give the module's name and provider")
	}
	return parts[2], parts[1], nil
}
