package plan

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// WithSecrets returns a copy of p that also treats the given values as sensitive. The variables that hold them become
// sensitive too, because a [CopyFinder] does not redact a value that a public variable sets. Output does not mask a
// value that [Plan.WithVariables] found in clear text.
func (p *Plan) WithSecrets(given secret.Catalog) *Plan {
	collected := given.Collect()
	out, extra := *p, collected.Index()
	out.given = p.given.With(given)
	out.allSecrets = secret.Union([]secret.Set{p.allSecrets, extra})
	out.secrets = secret.Union([]secret.Set{p.secrets, collected.Without(p.clear).Index()})
	if len(collected) > 0 {
		out.secrets = out.secrets.Keeping(p.Names())
	}
	out.config.Variables = maps.Clone(p.config.Variables)
	for name, v := range p.config.Variables {
		v.Sensitive = v.Sensitive || extra.In(p.Variables[name])
		out.config.Variables[name] = v
	}
	return &out
}

// WithReplaced returns a copy of p whose output also masks values, the old values that the plan overwrites with
// secrets.
func (p *Plan) WithReplaced(values []string) *Plan {
	collected := secret.Collector{}
	for _, v := range values {
		collected.Replaced(v)
	}
	out, extra := *p, collected.Without(p.clear).Index()
	out.secrets = secret.Union([]secret.Set{p.secrets, extra.Distinctive()}).Keeping(p.Names())
	return &out
}

// WithVariables returns a copy of p that knows a server's sensitive variables, by their
// names and collected values, when it decides which texts stand in clear. The
// configuration need not declare them sensitive. [Plan.WithSecrets] masks their values.
func (p *Plan) WithVariables(names []string, values secret.Collector) *Plan {
	if len(values) == 0 {
		return p
	}
	out, unmarked := *p, false
	out.config.Variables = maps.Clone(p.config.Variables)
	for _, name := range names {
		if v, declared := p.config.Variables[name]; declared && !v.Sensitive && !v.Ephemeral {
			v.Sensitive, unmarked = true, true
			out.config.Variables[name] = v
		}
	}
	out.exemptClearText(p.collected.With(values), unmarked)
	return &out
}

// Secrets returns the secrets that [Plan.Redact] removes, and the secrets that were passed to [Plan.WithSecrets].
func (p *Plan) Secrets() secret.Catalog { return p.given.With(secret.Marked(p.secrets)) }

// MayCreateSecrets reports whether the apply can produce sensitive values that the plan does not have yet, such as a generated password.
func (p *Plan) MayCreateSecrets() bool {
	for _, c := range p.Changes {
		if mark.Any(c.AfterUnknown) && mark.Any(c.AfterSensitive) {
			return true
		}
	}
	return slices.ContainsFunc(p.Outputs, func(o Output) bool { return !o.Public && mark.Any(o.AfterUnknown) && mark.Any(o.AfterSensitive) })
}

// IsPublic reports whether the plan shows a text that is marked somewhere: a plain member of a
// secret document, or a text that the configuration has in clear.
func (p *Plan) IsPublic(text string) bool {
	return (p.clear[text] || p.collected.IsPlain(text)) && !p.secrets.In(text)
}

// Given returns the secrets of [Plan.WithSecrets].
func (p *Plan) Given() secret.Catalog { return p.given }

// Scrubber returns a function that masks the given secrets in the values of the plans. It leaves the names of their
// resources and modules readable, and the texts that all their configurations have in clear
// (docs/reference/plans.md#sensitive-values).
func Scrubber(given secret.Catalog, plans ...*Plan) func(string) string {
	var names []string
	for _, p := range plans {
		names = append(names, p.Names()...)
	}
	inClear := func(text string) bool {
		return len(plans) > 0 && !slices.ContainsFunc(plans, func(p *Plan) bool { return !p.clear[text] })
	}
	return given.ExceptClear(inClear).Keeping(names).ForDiff()
}
