package commits

import (
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
)

// mixesOptionChanges reports whether a pull request changes a stack's plan options together
// with anything else that affects it. A new option such as -target could hide the rest.
func mixesOptionChanges(trusted, own settings.Effective, via []api.Via) bool {
	oldOptions, oldRest := splitPlanOptions(trusted)
	newOptions, newRest := splitPlanOptions(own)
	optionsChange := oldOptions != newOptions
	restChanges := !reflect.DeepEqual(oldRest, newRest)
	for _, v := range via {
		name := path.Base(v.From)
		switch {
		case v.Reason == api.ReasonSettings || v.Reason == api.ReasonRequested || name == repo.DirectoryConfigName:
		case namesAddressFile(newOptions, name):
			optionsChange = true
		default:
			restChanges = true
		}
	}
	return optionsChange && restChanges
}

// splitPlanOptions returns the text of a stack's plan options, and its other settings.
func splitPlanOptions(e settings.Effective) (options string, rest settings.Effective) {
	words := slices.Clone(e.ToolOptions)
	env := map[string]settings.PerMode{}
	maps.Copy(env, e.Env)
	for _, name := range []string{"TF_CLI_ARGS_plan", "TF_CLI_ARGS"} {
		if value := env[name].Plan; value != nil {
			words = append(words, *value)
		}
		delete(env, name)
	}
	e.ToolOptions = nil
	e.Origins = nil
	e.Env = env
	return strings.Join(words, " "), e
}

// namesAddressFile reports whether plan options may pass the named file to -target-file or -exclude-file.
func namesAddressFile(options, name string) bool {
	return (strings.Contains(options, "-target-file") || strings.Contains(options, "-exclude-file")) && strings.Contains(options, name)
}
