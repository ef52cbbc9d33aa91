// Package configreport reports a stack's effective settings and their sources, with
// secrets masked.
package configreport

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// mask is the replacement for a secret.
const mask = "(sensitive)"

// secretMin is the minimum length, in bytes, at which a secret is also masked in other values.
// Shorter strings occur everywhere.
const secretMin = 4

// List returns a stack's effective settings and their origins. Values whose names look like those
// of secrets are masked wherever they occur (docs/reference/configuration.md#inspecting-settings).
func List(root *settings.Root, policySets []settings.PolicySet, e settings.Effective, warnings []string) api.Config {
	values := slices.DeleteFunc(e.NamedValues(settings.IsSecret), func(s string) bool { return len(s) < secretMin })
	l := lister{e: e, maskCopies: secret.Given(values...).Collect().Catalog().ForMessage()}
	l.addValue("tool", e.Tool)
	l.addValue("tool_version", e.ToolVersion)
	l.addValue("workspace", e.Workspace)
	l.addValue("environment", e.Environment)
	l.addList("backend_config", e.BackendConfig)
	for _, entry := range e.ExtraBackendConfig {
		l.addSetting("backend_config", entry, "ASSIZE_BACKEND_CONFIG")
	}
	l.addList("var_files", e.VarFiles)
	l.addList("watch", e.Watch)
	l.addList("tool_options", e.ToolOptions)
	if len(e.Origins["provider_host"]) > 0 {
		l.addValue("provider_host", e.ProviderHost)
	}
	addIfSet(&l, "terragrunt.enabled", root.Terragrunt.Enabled.At, root.Terragrunt.Enabled.Value)
	addIfSet(&l, "terragrunt.version", root.Terragrunt.Version.At, root.Terragrunt.Version.Value)
	l.addList("terragrunt.constant_mocks", e.Terragrunt.ConstantMocks)
	l.listEnv()
	l.addList("aliases", e.Aliases)
	l.addList("depends_on", e.DependsOn)
	l.listReferences()
	l.addList("ignore_inferred", e.IgnoreInferred)
	l.addList("shares_with", e.SharesWith)
	l.addValue("plan_output", cmp.Or(e.PlanOutput, "full if private"))
	l.listRoot(root)
	for _, policySet := range policySets {
		l.listPolicies(policySet)
	}
	key := stack.Key{Path: e.Path, Instance: e.Instance}
	return api.Config{
		Stack: key.String(), Path: e.Path, Instance: e.Instance,
		Settings: l.out, Warnings: append([]string{}, warnings...),
	}
}

type lister struct {
	e          settings.Effective
	maskCopies func(string) string
	out        []api.Setting
}

func (l *lister) listReferences() {
	for _, ref := range l.e.After {
		l.addSetting("after", ref.Stack, ref.Position)
	}
	for _, e := range l.e.Moved {
		l.addSetting("moved", strings.TrimSpace(cmp.Or(e.To, "everything")+" from "+e.Source+" "+e.From), e.Position)
	}
	for _, in := range l.e.Inputs {
		text := "output " + in.Output + " of " + in.Stack
		if in.Optional {
			text += ", optional"
		}
		l.addSetting("inputs", in.Variable+" from "+text, in.Position)
	}
}

func (l *lister) listRoot(root *settings.Root) {
	a, p, d, q := root.Apply, root.Propagate, root.Drift, l.e.Requirements
	l.addSetting("apply.mode", a.Mode.Value, a.Mode.At.String())
	for _, requirement := range q.List() {
		if requirement.AlwaysShown {
			addValues(l, requirement.Key, requirement.At, requirement.Values...)
		}
	}
	l.addSetting("apply.require_codeowner_review", a.RequireCodeownerReview.Value, a.RequireCodeownerReview.At.String())
	l.addList("apply.allowed_teams", l.e.AllowedTeams)
	l.addSetting("apply.four_eyes", a.FourEyes.Value, a.FourEyes.At.String())
	l.addSetting("apply.from_plan", a.FromPlan.Value, a.FromPlan.At.String())
	l.addSetting("apply.max_parallel", a.MaxParallel.Value, a.MaxParallel.At.String())
	addIfSet(l, "apply.require_up_to_date", a.RequireUpToDate.At, a.RequireUpToDate.Value)
	addIfSet(l, "apply.keep_approvals", a.KeepApprovals.At, a.KeepApprovals.Value)
	addIfSet(l, "apply.auto_merge", a.AutoMerge.At, a.AutoMerge.Value)
	for _, requirement := range q.List() {
		if !requirement.AlwaysShown {
			addIfSet(l, requirement.Key, requirement.At, requirement.Values...)
		}
	}
	addIfSet(l, "hooks.source", root.HooksSource.At, root.HooksSource.Value)
	addIfSet(l, "trusted_bots", root.TrustedBots.At, root.TrustedBots.Value...)
	addIfSet(l, "policy_owners.users", root.PolicyOwners.Users.At, root.PolicyOwners.Users.Value...)
	addIfSet(l, "policy_owners.teams", root.PolicyOwners.Teams.At, root.PolicyOwners.Teams.Value...)
	for _, rule := range root.ApprovalRules.Value {
		addIfSet(l, "approval_rules", root.ApprovalRules.At, rule.ID)
	}
	for _, b := range root.Branches {
		addIfSet(l, "branches."+b.Name, b.At, b.Stacks...)
	}
	l.addSetting("propagate.dependents", p.Dependents.Value, p.Dependents.At.String())
	l.addSetting("propagate.cross_repo", p.CrossRepo.Value, p.CrossRepo.At.String())
	l.addSetting("drift.schedule", d.Schedule.Value, d.Schedule.At.String())
	l.addSetting("drift.open_issue", d.OpenIssue.Value, d.OpenIssue.At.String())
}

// addIfSet lists the values of a key unless it has its default.
func addIfSet[T any](l *lister, key string, at settings.Position, values ...T) {
	if at != (settings.Position{}) {
		addValues(l, key, at, values...)
	}
}

func addValues[T any](l *lister, key string, at settings.Position, values ...T) {
	for _, value := range values {
		l.addSetting(key, value, at.String())
	}
}

func (l *lister) listPolicies(p settings.PolicySet) {
	for _, policy := range p.Policies {
		l.addSetting("policies", policy.Path, policy.At.String())
		l.out[len(l.out)-1].Enforcement = policy.Enforcement
		l.policyOptions(policy)
	}
	for _, check := range p.Checks {
		l.addSetting("checks", check.Name, check.At.String())
		l.out[len(l.out)-1].Enforcement = check.Enforcement
	}
	if file := p.Exceptions; file.Value != "" {
		l.addSetting("exceptions", file.Value, file.At.String())
	}
}

// policyOptions lists the options that a policy entry sets.
func (l *lister) policyOptions(p settings.Policy) {
	add := func(key string, values ...string) {
		for _, value := range values {
			if value != "" {
				l.addSetting("policies."+key, value, p.At.String())
			}
		}
	}
	add("data", p.Data...)
	add("facts", p.Facts...)
	add("namespaces", p.Namespaces...)
	if p.AllNamespaces {
		l.addSetting("policies.all_namespaces", true, p.At.String())
	}
	add("input_shape", p.InputShape)
	add("builtin_errors", p.BuiltinErrors)
}

// originOf returns where an entry of a list, or the only value, came from.
func (l *lister) originOf(key string, i int) string {
	if origins := l.e.Origins[key]; i < len(origins) {
		return origins[i]
	}
	return "default"
}

func (l *lister) addValue(key, value string) { l.addSetting(key, value, l.originOf(key, 0)) }

func (l *lister) addList(key string, values []string) {
	for i, value := range values {
		l.addSetting(key, value, l.originOf(key, i))
	}
}

func (l *lister) listEnv() {
	for _, name := range slices.Sorted(maps.Keys(l.e.Env)) {
		key, v := "env."+name, l.e.Env[name]
		if v.Plan != nil && v.Plan == v.Apply && v.Plan == v.Drift {
			l.addValue(key, *v.Plan)
			continue
		}
		for _, mode := range []settings.Mode{settings.Plan, settings.Apply, settings.Drift} {
			if value := v.For(mode); value != nil {
				l.addValue(key, *value)
				l.out[len(l.out)-1].Mode = string(mode)
			}
		}
	}
}

func (l *lister) addSetting(key string, value any, from string) {
	s := api.Setting{Key: key, Value: value, From: from}
	if text, ok := value.(string); ok {
		shown := l.maskValue(key, text)
		s.Value, s.Sensitive = shown, shown != text
	}
	l.out = append(l.out, s)
}

func (l *lister) maskValue(key, text string) string {
	if name, ok := strings.CutPrefix(key, "env."); ok && settings.IsSecret(name) && text != "" {
		return mask
	}
	if name, value, _ := strings.Cut(text, "="); settings.IsSecret(name) && key == "backend_config" && value != "" {
		return fmt.Sprintf("%s=%s", name, mask)
	}
	text = urlPassword().ReplaceAllString(l.maskCopies(text), "${1}"+mask+"@")
	return secretField().ReplaceAllString(text, "${1}"+mask)
}

// These patterns find the secrets in a connection string, even if its name, such as DATABASE_URL, does not suggest a
// secret.
var (
	urlPassword = lazy.Regexp(`(://[^\s/:]*:)\S+@`)
	secretField = lazy.Regexp(`(?i)(\b(?:password|pwd|sig|AccountKey|SharedAccessKey|sas_token|access_key|encryption_key)\s*=\s*)('[^']*'|[^\s;&]+)`)
)

// Text writes the settings as text, one per line.
func Text(w io.Writer, c api.Config) error {
	p := page.New(page.Options{})
	p.Line(0, page.Visible(c.Stack))
	rows := make([][2]string, len(c.Settings))
	keys, values := 0, 0
	for i, s := range c.Settings {
		rows[i] = [2]string{settingLabel(s), formatValue(s)}
		keys = max(keys, utf8.RuneCountInString(rows[i][0]))
		values = max(values, min(utf8.RuneCountInString(rows[i][1]), valuesMax))
	}
	for i, s := range c.Settings {
		p.Line(2, fmt.Sprintf("%-*s  %-*s  %s", keys, rows[i][0], values, rows[i][1], page.Visible(s.From)))
	}
	_, err := p.WriteTo(w)
	return err
}

// valuesMax limits the width of the value column, so that one long value does not push the origins off
// screen.
const valuesMax = 60

func settingLabel(s api.Setting) string {
	if s.Mode != "" {
		return page.Visible(s.Key) + " (" + s.Mode + ")"
	}
	return page.Visible(s.Key)
}

func formatValue(s api.Setting) string {
	text := page.Visible(fmt.Sprint(s.Value))
	switch {
	case s.Enforcement != "":
		return text + " (" + string(s.Enforcement) + ")"
	case text == "" && s.Key == "tool":
		return "the state's tool, otherwise tofu, otherwise terraform"
	case text == "":
		return "-"
	}
	return text
}
