package plan

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// This file decides which parts of sensitive values stand in clear in the configuration,
// as far as a plan shows it (docs/reference/plans.md#sensitive-values).

// exemptClearText sets the secrets that output masks, leaving out those that the configuration has in clear text.
// unmarked is true if a variable holds a secret without being declared sensitive, so that the tool does not track its
// copies.
func (p *Plan) exemptClearText(collected secret.Collector, unmarked bool) {
	p.secrets, p.clear = p.allSecrets, nil
	if len(collected)+len(p.unmarked) == 0 {
		return
	}
	names := p.Names()
	p.clear = p.plainParameters(collected)
	if text := collected.ClearText(); text != nil {
		s := clearSearch{ClearText: text, blocks: p.Configuration(), unmarked: unmarked, variables: map[any]bool{}}
		for name, v := range p.config.Variables {
			if !v.Sensitive && !v.Ephemeral {
				collectScalars(s.variables, p.Variables[name])
			}
		}
		s.searchPlan(p)
		maps.Copy(p.clear, text.Found)
	}
	if len(p.clear)+len(p.unmarked) > 0 {
		isClear := func(text string) bool { return p.clear[text] }
		p.secrets = p.collected.Without(p.clear).With(p.unmarked.ExceptPublic(isClear)).Index()
	}
	p.secrets = p.secrets.Keeping(names)
}

// ExceptClearText takes values that were guessed to be secrets from their names, and drops the common values that the
// configuration has in clear text. It never drops a value that is in a sensitive or secret-like variable.
func (p *Plan) ExceptClearText(named secret.Catalog) secret.Catalog {
	values := slices.DeleteFunc(named.Texts(), redact.Ignores)
	text := secret.CommonText(values)
	if text == nil {
		return secret.Given(values...).Keeping(p.Names())
	}
	s, held := clearSearch{ClearText: text, blocks: p.Configuration(), variables: map[any]bool{}}, secret.CommonText(values)
	for name, value := range p.Variables {
		if v := p.config.Variables[name]; v.Sensitive || v.Ephemeral || redact.Setting.IsSecret(name) {
			scalars := map[any]bool{}
			collectScalars(scalars, value)
			for scalar := range scalars {
				held.Literal(scalarText(scalar))
			}
		} else {
			collectScalars(s.variables, value)
		}
	}
	s.searchPlan(p)
	values = slices.DeleteFunc(values, func(v string) bool { return text.Found[v] && !held.Found[v] })
	return secret.Given(values...).Keeping(p.Names())
}

// Names returns the names of the plan's resources and modules as the tools print them,
// without instance keys. Nothing but the configuration can choose them.
func (p *Plan) Names() []string {
	blocks, names := map[[2]string]bool{}, map[string]bool{}
	for _, changes := range [][]Change{p.Changes, p.Deferred, p.Drifted} {
		for i := range changes {
			blocks[[2]string{changes[i].Type, changes[i].Name}] = true
		}
	}
	for b := range blocks {
		names[b[0]+"."+b[1]], names[fmt.Sprintf("%q %q", b[0], b[1])] = true, true
	}
	for _, m := range p.Modules {
		for _, name := range moduleName().FindAllString(m.Address, -1) {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

var (
	moduleName = lazy.Regexp(`module\.[^.]+`)
	// trackedReference matches the references through which OpenTofu and Terraform keep a value marked as sensitive.
	// The mark is lost through a resource's attributes.
	trackedReference = lazy.Regexp(`^(var|local|each|count|path|terraform)\.`)
)

type clearSearch struct {
	*secret.ClearText
	blocks    Configuration
	unmarked  bool
	variables map[any]bool // the scalars of the root module's public variables
}

func (s clearSearch) searchPlan(p *Plan) {
	for _, m := range p.Modules {
		s.Literal(m.Address)
	}
	for name, o := range p.config.Outputs {
		s.Literal(name)
		if !o.Sensitive && !o.Ephemeral {
			visitUnmarked(literalValue(o.Expression), nil, func(v any) { s.Literal(scalarText(v)) })
		}
	}
	for _, changes := range [][]Change{p.Changes, p.Deferred} {
		for i := range changes {
			if c := &changes[i]; s.Mentions([]any{c.Address, c.Before, c.After}) {
				s.searchChange(c)
			}
		}
	}
}

func (s clearSearch) searchChange(c *Change) {
	b, configured := s.blocks.blockOf(c)
	s.Literal(c.Type + "." + c.Name)
	for _, key := range planjson.InstanceKeys().FindAllString(c.Address, -1) {
		if configured && b.publicKeys && c.After != nil {
			s.Literal(key)
		} else if !s.unmarked {
			s.Derived(key)
		}
	}
	expressions, _ := planjson.Parse(string(b.expressions))
	s.searchValues(b, expressions, c.After, c.AfterSensitive, true)
	s.searchValues(b, expressions, c.Before, c.BeforeSensitive, false)
}

// searchValues searches the values before or after a change for texts that the configuration has in clear. Only the
// planned values come from the configuration's expressions.
func (s clearSearch) searchValues(b block, expressions, values, marks any, planned bool) {
	attributes, _ := values.(map[string]any)
	for name, value := range attributes {
		s.Literal(name)
		expression, configured := stepInto(expressions, Step{Key: name})
		if !configured || !s.Mentions(value) || redact.Member.IsSecret(name) {
			continue
		}
		written := map[any]bool{}
		collectScalars(written, expression)
		if planned {
			collectWritten(written, expression, value, b.public)
		}
		tracked := planned && !s.unmarked && isTracked(expression)
		visitUnmarked(value, marksBelow(marks, Step{Key: name}), func(v any) {
			if written[v] || s.variables[v] {
				s.Literal(scalarText(v))
			} else if tracked {
				s.Derived(scalarText(v))
			}
		})
	}
}

// visitUnmarked visits the scalars and keys of v that are neither marked nor named like a credential.
func visitUnmarked(v, marks any, visit func(any)) {
	if marks = mark.Fitted(marks, v); marks == true {
		return
	}
	switch v := v.(type) {
	case map[string]any:
		for key, e := range v {
			visit(key)
			if !redact.Member.IsSecret(key) {
				visitUnmarked(e, marksBelow(marks, Step{Key: key}), visit)
			}
		}
	case []any:
		elements, _ := marks.([]any)
		for i, e := range v {
			var m any
			if i < len(elements) {
				m = elements[i]
			}
			visitUnmarked(e, m, visit)
		}
	default:
		visit(v)
	}
}

func scalarText(v any) string {
	if number, ok := v.(json.Number); ok {
		return string(number)
	}
	text, _ := v.(string)
	return text
}

// isTracked reports whether an expression refers to no resource or module directly.
func isTracked(expression any) bool {
	switch e := expression.(type) {
	case string:
		return trackedReference().MatchString(e)
	case []any:
		return !slices.ContainsFunc(e, func(inner any) bool { return !isTracked(inner) })
	case map[string]any:
		for name, inner := range e {
			if name != "constant_value" && !isTracked(inner) {
				return false
			}
		}
	}
	return true
}
