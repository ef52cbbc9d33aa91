package runner

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// This file gives advice on the refusals and failures that planning again would not resolve
// (docs/guides/troubleshoot.md#plans-and-applies).

// explainRefusal adds advice to the refusal of a plan whose inputs are now different.
// hooksRan says that the hooks of the apply have run.
func (s *Stack) explainRefusal(err error, planned, now api.Binding, hooksRan bool) error {
	refused, ok := errors.AsType[*run.RefusedError](err)
	if !ok {
		return err
	}
	concerns := func(what ...string) bool {
		return slices.ContainsFunc(refused.Refusals, func(n problem.Notice) bool { return slices.Contains(what, n.What) })
	}
	// A changed upstream output or Terragrunt unit explains the other differences, so no advice is added.
	if concerns("upstream", "unit") {
		return err
	}

	if file := s.UnitDetails.FindRegeneratedFile(planned, now); file != "" && concerns("configuration") {
		return refused.WithAdvice("Terragrunt generates " + file + ", which must be the same for the plan and the apply: " +
			"if it holds a login, pass that in the provider's or backend's environment variables instead")
	}
	if hooksRan && concerns("file", "configuration") {
		if s.UnitDetails.HasHooks() {
			return refused.WithAdvice(`if a before_hook rewrites the file, every plan is refused: make it write the same bytes each time, or remove "apply" from its commands`)
		}
		return refused.WithAdvice("if the pre-apply hook rewrites the file, every plan is refused: write it only in pre-plan, or write the same bytes each time")
	}
	if concerns("file", "configuration") && s.Hooks.Has("post-plan") {
		return refused.WithAdvice("if the post-plan hook rewrites the file, every plan is refused: write it in pre-plan instead")
	}
	if concerns("variables") {
		if advice := s.adviseOnBackendVariable(planned, now); advice != "" {
			return refused.WithAdvice(advice)
		}
		for _, login := range s.listStoredLogins() {
			if name := login.Path[1]; login.Path[0] == "var" && planned.Values[name].Digest != now.Values[name].Digest {
				return refused.WithAdvice(fmt.Sprintf("the provider %s logs in with the variable %s: if that differs in each job, declare it with ephemeral = true", login.Provider, name))
			}
		}
	}
	return err
}

var shortLivedLogin = lazy.Regexp(`(?i)token|credentials|config_path|kubeconfig`)

// listStoredLogins returns the variables and other expressions that give a provider
// short-lived credentials whose values a plan file stores.
func (s *Stack) listStoredLogins() (logins []rootmodule.ProviderSource) {
	variables := s.Work.Module().Variables
	for _, source := range rootmodule.ProviderSources(s.Work.ToolDir(), s.Session().DataDir(), s.Work.Tool().Name) {
		isLogin := shortLivedLogin().MatchString(source.Argument + " " + source.Path[len(source.Path)-1])
		isEphemeral := source.Path[0] == "var" && variables[source.Path[1]].Ephemeral
		if isLogin && !isEphemeral {
			logins = append(logins, source)
		}
	}
	return logins
}

// AdviseOnFailure returns the change to make before planning again, given the tool's errors, or "".
func (s *Stack) AdviseOnFailure() string {
	for _, d := range s.Report().Errors() {
		if plugin := diagnostic.MissingPlugin(d); plugin != "" {
			return "the cluster's login needs the credential plugin " + plugin + ": install it where plans and applies run, in PATH"
		}
		if diagnostic.LacksCluster(d) {
			return "set KUBE_CONFIG_PATH to a kubeconfig: the backend and the providers do not read KUBECONFIG"
		}
		if d.Step == diagnostic.StepApply && diagnostic.IsRejectedLogin(d) {
			return cmp.Or(s.adviseOnBackendLogin(d), s.adviseOnProviderLogin(d))
		}
	}
	return ""
}

func (s *Stack) adviseOnProviderLogin(rejection api.Diagnostic) string {
	for _, login := range s.listStoredLogins() {
		if rejection.Address != "" && !strings.Contains(rejection.Address, strings.TrimSuffix(login.Provider, "-beta")+"_") {
			continue
		}
		source := strings.Join(login.Path[:min(3, len(login.Path))], ".")
		return fmt.Sprintf("the provider %s logs in with %s, which the saved plan stores and which may have expired: "+
			"use an exec block, an ephemeral value or the provider's environment variables", login.Provider, source)
	}
	return ""
}

// loginVariables maps each backend type's settings that hold short-lived credentials to the
// environment variables that can replace them.
var loginVariables = map[string]map[string]string{
	"azurerm":    {"sas_token": "ARM_SAS_TOKEN", "oidc_token": "ARM_OIDC_TOKEN"},
	"consul":     {"access_token": "CONSUL_HTTP_TOKEN"},
	"gcs":        {"access_token": "GOOGLE_OAUTH_ACCESS_TOKEN"},
	"kubernetes": {"token": "KUBE_TOKEN"},
	"pg":         {"conn_str": "PG_CONN_STR"},
	"s3":         {"token": "AWS_SESSION_TOKEN"},
}

func (s *Stack) adviseOnBackendLogin(rejection api.Diagnostic) string {
	if s.usesOwnLogin || rejection.Address != "" {
		return ""
	}
	kind, config, _ := s.Work.Backend()
	for _, name := range slices.Sorted(maps.Keys(loginVariables[kind])) {
		if config[name] != nil {
			return fmt.Sprintf("the apply used the backend's %s from the saved plan, which may have expired: set %s instead, for the plan and the apply",
				name, loginVariables[kind][name])
		}
	}
	return ""
}

// adviseOnBackendVariable returns advice if an input variable has changed since the plan and
// holds the backend's credentials. Otherwise it returns "".
func (s *Stack) adviseOnBackendVariable(planned, now api.Binding) string {
	kind, config, _ := s.Work.Backend()
	m := s.Work.Module()
	for name, value := range m.Resolve(s.Work.Tool().Variables(), s.Session().Variables()) {
		text, _ := m.Text(name, value)
		for setting, replacement := range loginVariables[kind] {
			if config[setting] == text && planned.Values[name].Digest != now.Values[name].Digest {
				return fmt.Sprintf("the backend logs in with the variable %s, which the plan stores: remove %s from its block, and set %s in each job", name, setting, replacement)
			}
		}
	}
	return ""
}
