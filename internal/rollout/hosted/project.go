package hosted

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Project names one stack in the terms of Atlantis: by -p, or by -d and -w.
type Project struct{ Name, Directory, Workspace string }

// Key returns the one stack key among keys that the project names. Several matches are an error, because the
// same flags selected a single project in Atlantis.
func (p Project) Key(keys []string) (string, error) {
	found := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !p.matchesStack(key) })
	switch {
	case len(found) == 1:
		return found[0], nil
	case p.Name != "" && slices.Contains(found, p.Name):
		return p.Name, nil
	case len(found) > 1:
		return "", problem.New(api.Invalid, "%s matches several stacks: %s", p, stack.Abbreviate(found, 10)).WithHint("name them by key instead")
	}
	inDirectory := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !strings.HasPrefix(key+":", p.Directory+":") })
	if len(inDirectory) == 1 && p.Workspace == "" {
		return inDirectory[0], nil
	}
	if len(inDirectory) > 1 && p.Workspace == "" {
		return "", problem.New(api.Invalid, "%s matches several stacks: %s", p, stack.Abbreviate(inDirectory, 10)).WithHint("add -w INSTANCE, or name them by key instead")
	}
	if len(inDirectory) > 0 {
		keys = inDirectory
	}
	return "", problem.New(api.NotFound, "no stack matches %s", p).WithHint("name it by its key, DIRECTORY or DIRECTORY:INSTANCE; there are: %s", cmp.Or(stack.Abbreviate(keys, 10), "none yet"))
}

var dashes = strings.NewReplacer("/", "-", ":", "-", "_", "-")

// matchesStack reports whether the Atlantis project corresponds to a stack's key. It follows assize init,
// which names an instance after its workspace or project. Other projects are usually named after their
// directory; if not, assize init gives the stack an alias.
func (p Project) matchesStack(key string) bool {
	directory, instance, _ := strings.Cut(key, ":")
	if p.Name == "" {
		return (p.Directory == "" || p.Directory == directory) && cmp.Or(instance, "default") == cmp.Or(p.Workspace, "default")
	}
	return slices.ContainsFunc([]string{key, path.Base(key), instance}, func(name string) bool { return dashes.Replace(name) == dashes.Replace(p.Name) })
}

// String returns the project's flags.
func (p Project) String() string {
	var flags []string
	for _, flag := range [][2]string{{"-p", p.Name}, {"-d", p.Directory}, {"-w", p.Workspace}} {
		if flag[1] != "" {
			flags = append(flags, flag[0], flag[1])
		}
	}
	return strings.Join(flags, " ")
}
