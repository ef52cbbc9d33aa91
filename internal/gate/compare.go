package gate

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Compare lists the plan's inputs that have changed. It leaves out Document and Outputs, known only
// once the plan may be shown, and the fields that are never compared: the commit and the caller's
// labels.
func Compare(was, now api.Binding) []problem.Notice {
	refusals := append(CompareWithoutTool(was, now), CompareConfiguration(was, now)...)
	if now.Tool.Name == was.Tool.Name && hasChanged(was.Tool.Version, now.Tool.Version) {
		refusals = append(refusals, newRefusal("tool",
			fmt.Sprintf("the plan was made with %s %s, but the current tool is %s", was.Tool.Name, was.Tool.Version, orNone(now.Tool.Version)), replan()))
	}
	refusals = append(refusals, CompareBackend(was, now)...)
	if changed := DescribeDifferences(was.Modules, now.Modules); changed != "" {
		refusals = append(refusals, newRefusal("module", "a remote module's content has changed since the plan was made: "+changed, replan()))
	}
	if was.State == now.State && was.StateDigest != now.StateDigest {
		refusals = append(refusals, newRefusal("state",
			fmt.Sprintf("the state's content has changed since the plan was made, although its serial is still %d; it may have been rolled back", now.State.Serial), replan()))
	}
	return append(refusals, compareState(was.State, now.State)...)
}

// CompareBackend refuses a plan that was made for another address. Two backends may hold copies of
// one state, so its lineage and serial do not tell them apart.
func CompareBackend(was, now api.Binding) []problem.Notice {
	changed := DescribeDifferences(was.Address, now.Address)
	// A remote run has no address. Its backend is the ID of its stack.
	if len(was.Address) == 0 && hasChanged(was.Backend, now.Backend) {
		changed = "its settings or environment variables differ"
	}
	if changed == "" {
		return nil
	}

	subject := "the backend"
	if maps.Equal(withoutProviders(was.Address), withoutProviders(now.Address)) && len(was.Address) > 0 {
		subject = "the environment of a provider"
	}
	return []problem.Notice{newRefusal("backend", subject+" has changed since the plan was made: "+changed,
		replan().Between("give the apply the same value as the plan, or run ", " with the new one"))}
}

// ProviderVariablePrefix starts the keys of [api.Binding.Address] that belong to a provider.
const ProviderVariablePrefix = "$"

func withoutProviders(address map[string]string) map[string]string {
	address = maps.Clone(address)
	maps.DeleteFunc(address, func(name, _ string) bool { return strings.HasPrefix(name, ProviderVariablePrefix) })
	return address
}

// CompareTargets refuses a plan whose providers would reach another cluster or project. It skips a provider that has no
// target now, for example because an apply has yet to write its kubeconfig.
func CompareTargets(was, now map[string]string) []problem.Notice {
	for _, key := range slices.Sorted(maps.Keys(was)) {
		if now[key] == "" || now[key] == was[key] {
			continue
		}
		provider, kind, _ := strings.Cut(key, " ")
		where := "GOOGLE_" + strings.ToUpper(kind)
		if kind == "cluster" {
			where = "the kubeconfig or the KUBE_* variables"
		}
		return []problem.Notice{newRefusal("backend", fmt.Sprintf("the provider %s would reach another %s than when the plan was made", provider, kind),
			replan().Between(fmt.Sprintf("select the plan's %s in %s, or run ", kind, where), " for this one"))}
	}
	return nil
}

// CompareOutputs refuses a plan if an upstream output that it uses has changed.
func CompareOutputs(was, now map[string]string) []problem.Notice {
	if changed := DescribeDifferences(was, now); changed != "" {
		return []problem.Notice{newRefusal("upstream", "an upstream output has changed since the plan was made: "+changed, replan())}
	}
	return nil
}

// CompareConfiguration refuses a plan if the configuration has changed since it was made. This part of [Compare] is
// valid only after init, which finds the local modules.
func CompareConfiguration(was, now api.Binding) []problem.Notice {
	if !hasChanged(was.Configuration, now.Configuration) {
		return nil
	}
	message := "the configuration has changed since the plan was made"
	if which := describeChangedFiles(was.Files, now.Files); which != "" {
		message += ": " + which
	}
	return []problem.Notice{newRefusal("configuration", message, replan())}
}

// describeChangedFiles names the first changed files, or returns "" if they are unknown. The overall digest
// decides; this only explains it.
func describeChangedFiles(was, now map[string]string) string {
	if len(was) == 0 || len(now) == 0 {
		return ""
	}
	return DescribeDifferences(was, now)
}

// DescribeDifferences names the first entries that were added, removed or changed, or returns "".
func DescribeDifferences(was, now map[string]string) string {
	both := map[string]string{}
	maps.Copy(both, was)
	maps.Copy(both, now)
	var names []string
	for _, name := range slices.Sorted(maps.Keys(both)) {
		before, old := was[name]
		after, is := now[name]
		shown := name
		if !isPlainName(name) {
			shown = strconv.QuoteToASCII(name)
		}
		switch {
		case !old:
			names = append(names, shown+" added")
		case !is:
			names = append(names, shown+" removed")
		case before != after:
			names = append(names, shown+" changed")
		}
	}
	if more := len(names) - touchedMax; more > 0 {
		names = append(names[:touchedMax], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}

// touchedMax is how many files a refusal names.
const touchedMax = 3

// CompareWithoutTool returns the part of [Compare] that does not run the tool: it compares files and the environment.
func CompareWithoutTool(was, now api.Binding) []problem.Notice {
	var refusals []problem.Notice
	add := func(what, message string, next problem.Action) {
		refusals = append(refusals, newRefusal(what, message, next))
	}
	if hasChanged(was.Plan, now.Plan) {
		add("plan", "the plan file does not match its warrant", replan())
	}
	refusals = append(refusals, compareTool(was.Tool, now.Tool)...)
	refusals = append(refusals, CompareUnit(was.Unit, now.Unit)...)
	if was.LockFile != now.LockFile {
		add("lock_file", "the lock file .terraform.lock.hcl "+describeChange(was.LockFile, now.LockFile)+" since the plan was made", replan())
	}
	if hasChanged(was.Variables, now.Variables) {
		which := cmp.Or(DescribeDifferences(valueDigests(was), valueDigests(now)), "a variable file or TF_VAR_* differs")
		add("variables", "the variables have changed since the plan was made: "+which, variablesHint(was, now))
	}
	refusals = append(refusals, CompareFiles(was, now)...)
	if hasChanged(was.Settings, now.Settings) {
		add("settings", "the settings of the stack in assize.yaml or .assize.yaml have changed since the plan was made", replan())
	}
	if hasChanged(was.Workspace, now.Workspace) {
		add("workspace", fmt.Sprintf("the workspace is %q, and the plan was made in %q", now.Workspace, was.Workspace),
			replan().Between(fmt.Sprintf("select the workspace %s (TF_WORKSPACE=%s), or run ", was.Workspace, was.Workspace), ""))
	}
	return append(refusals, compareProvenance(was.Provenance, now.Provenance)...)
}

// variablesHint returns the next step after a plan's variables have changed. If a variable has lost its value, the hint
// names the file that set it, which a CI job may have generated. If only the apply gets a value, the hint says how to
// give it to the plan too, since planning again would not help.
func variablesHint(was, now api.Binding) problem.Action {
	for _, name := range slices.Sorted(maps.Keys(was.Values)) {
		if _, set := now.Values[name]; !set && was.Values[name].File != "" {
			return replan().Between(fmt.Sprintf("restore %q as it was for the plan, or run ", was.Values[name].File), "")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(now.Values)) {
		v, planned := now.Values[name], was.Values[name]
		if now.Unit != nil && v.Digest != planned.Digest && v.File != "" && v.File != planned.File {
			return replan().Between(`if a hook or extra_arguments give the apply a variable file, add "plan" to their commands; then run `, " with the variables of the apply")
		}
		if now.Unit != nil && v.Digest != "" && planned.Source == "" && v.Source == api.FromEnvironment {
			return replan().Between("if extra_arguments set TF_VAR_"+name+` only for the apply, add "plan" to their commands; then run `, "")
		}
		if v.Digest != planned.Digest && v.File != planned.File && tfconfig.IsAutoVarFile(path.Base(v.File)) {
			return replan().Between(fmt.Sprintf("%q now sets %s; remove that value, or run ", v.File, name), "")
		}
		if v.Digest != planned.Digest && (v.Source == api.FromArgument || v.File != "" && v.File != planned.File) {
			return replan().Between("give both commands the same variables: repeat the plan's --var, or run ", " with those of the apply's flags and TF_CLI_ARGS_apply")
		}
	}
	return replan()
}

// valueDigests returns the digests of a binding's variables, without the ephemeral ones.
func valueDigests(b api.Binding) map[string]string {
	digests := map[string]string{}
	for name, v := range b.Values {
		if v.Digest != "" {
			digests[name] = v.Digest
		}
	}
	return digests
}

// Unsafe reports whether a refusal forbids even starting the tool, because the binary, providers,
// backend or workspace would differ (docs/concepts/warrant.md#apply-steps).
func Unsafe(refusals []problem.Notice) bool {
	for _, r := range refusals {
		switch r.What {
		case "warrant", "plan", "tool", "lock_file", "settings", "workspace", "unit":
			return true
		}
	}
	return false
}

// compareTool gives at most one refusal: if the program differs, a different version is redundant.
func compareTool(was, now api.Tool) []problem.Notice {
	switch {
	case hasChanged(was.Name, now.Name):
		return []problem.Notice{newRefusal("tool",
			fmt.Sprintf("the plan was made with %s %s, but the current tool is %s", was.Name, was.Version, orNone(now.Name)),
			replan().Between(fmt.Sprintf("set ASSIZE_TOOL=%s, or run ", was.Name), ""))}
	case hasChanged(was.Digest, now.Digest):
		return []problem.Notice{newRefusal("tool",
			fmt.Sprintf("%s has a different checksum than when the plan was made (sha256:%s, now sha256:%s)",
				was.Name, policy.Short(was.Digest), policy.Short(now.Digest)), replan())}
	}
	return nil
}

// compareProvenance lists the provenance fields that differ at apply time. Policies saw them, so
// the evaluation is invalid for another provenance, even with the same changes
// (docs/concepts/warrant.md#bound-inputs). Metadata values are not shown.
func compareProvenance(was, now api.Provenance) []problem.Notice {
	var refusals []problem.Notice
	add := func(message string) {
		refusals = append(refusals, newRefusal("provenance", message, replan().Between("omit the flag to use the value in the warrant, or run ", "")))
	}
	for _, c := range []struct{ what, was, now string }{
		{"kind", string(was.Kind), string(now.Kind)},
		{"commit", deref(was.Source.CommitSHA), deref(now.Source.CommitSHA)},
		{"repository", was.Source.RepositoryID, now.Source.RepositoryID},
		{"working directory", was.Source.WorkingDirectory, now.Source.WorkingDirectory},
		{"stack id", was.Subject.ID, now.Subject.ID},
	} {
		if c.was != c.now {
			add(fmt.Sprintf("the %s is %q, but the plan was evaluated with %q", c.what, c.now, c.was))
		}
	}
	if !maps.Equal(was.Subject.Metadata, now.Subject.Metadata) {
		add("the metadata differs from the plan's")
	}
	return refusals
}

func deref(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// compareState refuses a plan if the state has changed since it was made. It quotes the lineage in its message, because
// that is arbitrary text from the state.
func compareState(was, now api.State) []problem.Notice {
	const what = "state"
	switch {
	case was == now:
		return nil
	case was.Lineage == "":
		return []problem.Notice{newRefusal(what, "a state has been created since the plan was made", replan())}
	case now.Lineage == "":
		return []problem.Notice{newRefusal(what, "the state has been deleted since the plan was made", replan())}
	case was.Lineage != now.Lineage:
		return []problem.Notice{newRefusal(what, fmt.Sprintf("the state has been replaced: lineage %q, now %q", was.Lineage, now.Lineage), replan())}
	case was.Serial > now.Serial:
		return []problem.Notice{newRefusal(what, fmt.Sprintf("the state has been rolled back: serial %d, now %d", was.Serial, now.Serial), replan())}
	}
	return []problem.Notice{newRefusal(what, fmt.Sprintf("the state has changed: serial %d, now %d", was.Serial, now.Serial), replan())}
}

// hasChanged reports whether a required value has changed. An unknown value on either side counts as a
// change.
func hasChanged(was, now string) bool { return was == "" || now == "" || was != now }

func describeChange(was, now string) string {
	switch {
	case was == "":
		return "has been added"
	case now == "":
		return "has been removed"
	}
	return "has changed"
}

func orNone(text string) string {
	if text == "" {
		return "none"
	}
	return text
}

// CompareFiles compares the files that the configuration reads.
func CompareFiles(was, now api.Binding) []problem.Notice {
	if changed := DescribeDifferences(was.Inputs, now.Inputs); changed != "" {
		return []problem.Notice{newRefusal("file", "a file that the configuration reads has changed since the plan was made: "+changed, replan())}
	}
	return nil
}
