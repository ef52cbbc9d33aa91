package policy

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// A literalLister is an [Engine] that knows which texts of a policy its verdicts quote. For any other engine, the
// policy's [StringLiterals] are assumed to be those texts.
type literalLister interface {
	Literals(Source) []string
}

var (
	stringLiteral = lazy.Regexp(`"(?:[^"\\\n]|\\.)*"|` + "`[^`]*`")
	placeholder   = lazy.Regexp(`%[-+#0-9.]*[a-zA-Z]|\\\([^)]*\)+|\{[^{}"]*\}`)
	outputLiteral = lazy.Regexp(`(?:"(?:id|rule|title|msg|message)"\s*:|\bmsg\s*:=|\b(?:deny|warn|violation)\w*(?:\s+contains|\[))\s*"([^"\\\n]*)"`)
	lineAndColumn = lazy.Regexp(`(:\d+){0,2}$`)
)

// StringLiterals returns the string literals of Rego or CUE source, split at format
// verbs and interpolations. A literal that it misses is only masked needlessly.
func StringLiterals(source []byte) (out []string) {
	for _, literal := range stringLiteral().FindAll(source, -1) {
		for _, part := range placeholder().Split(string(literal[1:len(literal)-1]), -1) {
			if text, err := strconv.Unquote(`"` + part + `"`); err == nil && literal[0] == '"' {
				part = text
			}
			out = append(out, part)
		}
	}
	return out
}

// A scrubber removes a plan's secrets from verdicts (docs/reference/plans.md#sensitive-values). It
// leaves text from the policy itself: masking that hides nothing, and shows the
// secret to anyone who can read the policy.
type scrubber struct {
	plan   *plan.Plan
	src    Source
	engine Engine
}

// policyLiterals returns the texts of the policy, given the rule names that it declares.
func (s scrubber) policyLiterals(rules map[string]bool) []string {
	out := []string{s.src.Path}
	for rule := range rules {
		out = append(out, rule, "rule "+rule)
	}
	lister, lists := s.engine.(literalLister)
	if lists {
		out = append(out, lister.Literals(s.src)...)
	}
	for _, f := range s.src.Files {
		out = append(out, f.Name, path.Join(s.src.Path, f.Name))
		if !lists {
			out = append(out, StringLiterals(f.Data)...)
		}
	}
	return out
}

func (s scrubber) scrubVerdict(v *api.Verdict) {
	declared := map[string]bool{}
	for _, r := range v.Rules {
		if s.plan.HasSecret(r.Rule) && s.declaresRule(r.Rule) {
			declared[r.Rule] = true
		}
	}
	// Read the policy's literals lazily. They are needed only if the verdict holds a secret, and most verdicts hold
	// none.
	redactor := sync.OnceValue(func() func(string) string { return s.plan.Redactor(s.policyLiterals(declared)) })
	verbatim := sync.OnceValue(func() []string { return s.verbatimLiterals(v.Contract != nil) })
	redactVerdict(v, s.plan, func(text string) string {
		if !s.plan.HasSecret(text) || slices.Contains(verbatim(), text) {
			return text
		}
		return redactor()(text)
	}, declared)
}

// scrubEncoded masks the encoded copies of secrets in a verdict. It must run after [Withhold], which needs to see those
// copies.
func scrubEncoded(v *api.Verdict, p *plan.Plan) { redactVerdict(v, p, p.RedactEncoded, nil) }

// verbatimLiterals returns the Rego literals that may be a whole field of a finding even if
// they equal a secret. A decision sees no secrets, so all of its literals qualify. Other
// policies may compare a secret with a literal and then print it, so only their ids,
// titles and messages do.
func (s scrubber) verbatimLiterals(isDecision bool) (out []string) {
	for _, f := range s.src.Files {
		if isDecision {
			out = append(out, StringLiterals(f.Data)...)
		} else if s.src.Language == api.Rego {
			for _, match := range outputLiteral().FindAllSubmatch(f.Data, -1) {
				out = append(out, string(match[1]))
			}
		}
	}
	return out
}

// declaresRule reports whether the policy's files spell out a rule name, which an
// engine may have qualified with its package.
func (s scrubber) declaresRule(rule string) bool {
	for part := range strings.SplitSeq(rule, ".") {
		if !slices.ContainsFunc(s.src.Files, func(f File) bool { return strings.Contains(f.Name, part) || strings.Contains(string(f.Data), part) }) {
			return false
		}
	}
	return true
}

// Scrub removes the plan's secrets from the verdict of an exceptions file.
func Scrub(v api.Verdict, p *plan.Plan) api.Verdict {
	redactVerdict(&v, p, p.DistinctiveRedactor(), nil)
	return v
}

// MaskGiven is [MaskText] for the secrets that a run was given. The plan may hold
// them without a mark. A common word is masked only if it is a variable's value.
func MaskGiven(verdicts []api.Verdict, p *plan.Plan, given secret.Catalog) []api.Verdict {
	ofVariables := map[string]bool{}
	for _, value := range p.Variables {
		if text, ok := value.(string); ok {
			ofVariables[text] = true
		}
	}
	given = given.Except(func(text string) bool { return secret.IsCommon(text) && !ofVariables[text] })
	if len(verdicts) == 0 || len(given.Texts()) == 0 {
		return verdicts
	}
	return MaskText(verdicts, given.Keeping(p.Names()).ForMessage())
}

// MaskText returns a copy of the verdicts with mask applied to their free text.
func MaskText(verdicts []api.Verdict, mask func(string) string) []api.Verdict {
	verdicts = slices.Clone(verdicts)
	for i := range verdicts {
		verdicts[i].Findings = slices.Clone(verdicts[i].Findings)
		maskFreeText(&verdicts[i], mask)
	}
	return verdicts
}

// maskFreeText applies mask to the texts of v that a policy composes.
func maskFreeText(v *api.Verdict, mask func(string) string) {
	v.Error = mask(v.Error)
	v.Hint = mask(v.Hint)
	v.Notes = append([]string{}, v.Notes...)
	for i := range v.Notes {
		v.Notes[i] = mask(v.Notes[i])
	}
	for i := range v.Findings {
		f := &v.Findings[i]
		f.Title = mask(f.Title)
		f.Message = mask(f.Message)
		f.Details, _ = scrubValue(f.Details, mask).(map[string]any)
	}
}

// redactVerdict applies redact to every text of v except the declared rule names.
func redactVerdict(v *api.Verdict, p *plan.Plan, redact func(string) string, declared map[string]bool) {
	rule := func(name string) string {
		if declared[name] {
			return name
		}
		return redact(name)
	}
	maskFreeText(v, redact)
	v.Rules = append([]api.RuleCount{}, v.Rules...)
	for i := range v.Rules {
		v.Rules[i].Rule = rule(v.Rules[i].Rule)
	}
	distinctive := sync.OnceValue(p.DistinctiveRedactor)
	for i := range v.Findings {
		f := &v.Findings[i]
		if digests, ok := strings.CutPrefix(f.RuleID, f.Rule); ok && f.RuleID != "" {
			f.RuleID = rule(f.Rule) + digests
		}
		f.Address, f.Rule = p.RedactAddress(f.Address), rule(f.Rule)
		f.Path = redact(f.Path)
		for j, position := range f.Positions {
			if p.HasSecret(position) {
				suffix := lineAndColumn().FindString(position)
				f.Positions[j] = redact(strings.TrimSuffix(position, suffix)) + suffix
			}
		}
		if f.Exception != nil {
			e := *f.Exception // copy the exception, because all findings that it covers share it
			e.Reason, e.Owner = distinctive()(e.Reason), distinctive()(e.Owner)
			f.Exception = &e
		}
	}
}

func scrubValue(v any, redact func(string) string) any {
	switch v := v.(type) {
	case map[string]any:
		if v == nil {
			return nil
		}
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[redact(k)] = scrubValue(e, redact)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = scrubValue(e, redact)
		}
		return out
	case string:
		return redact(v)
	case nil, bool:
		return v
	default: // a number: its text may be a secret
		if text := fmt.Sprint(v); redact(text) != text {
			return "(sensitive)"
		}
		return v
	}
}
