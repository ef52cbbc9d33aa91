package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Decode reads one plan, as `tofu show -json` or `terraform show -json` prints
// it. Its errors are problems with a hint each, and quote no value of the plan.
//
// UTF-8 text is walked once and never copied; Plan.Raw is a slice of saved. Of state
// and configuration only secrets, module calls, provider names and variables
// are kept. Keys may come in any order, and a key that only some versions
// write does not matter (docs/reference/plans.md#accepted-files).
func Decode(saved []byte) (*Plan, error) {
	raw, err := planjson.Extract(saved)
	if err != nil {
		return nil, err
	}
	secrets := secret.Collector{}
	src, err := planjson.Read(raw, secrets.Marked)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(raw)
	p := &Plan{
		Raw: raw, Digest: "sha256:" + hex.EncodeToString(sum[:]),
		FormatVersion: src.FormatVersion, ToolVersion: src.ToolVersion, Created: src.Timestamp, Complete: src.Complete,
		Variables: map[string]any{}, Checks: convertChecks(src.Checks), config: src.Configuration.Root,
		Modules: moduleCalls(&src.Configuration.Root), providers: providerConstraints(src.Configuration.Providers),
	}
	for name, v := range src.Variables {
		p.Variables[name] = v.Value
	}
	collectDeclared(secrets, p.Variables, &src.Configuration.Root)
	collectMarked(secrets, src)
	p.collected, p.allSecrets = secrets, secrets.Index()
	p.secrets = p.allSecrets
	if err := p.decodeChanges(src); err != nil {
		return nil, p.redactError(err)
	}
	p.addresses = p.ownAddresses()
	p.readings = outputReadings(raw)
	p.guessed = p.guessSecrets()
	p.unmarked = p.collectUnmarked(secret.Declarations{})
	p.exemptClearText(secrets, false)
	return p, nil
}

// ReadSecrets returns the distinctive secrets of a plan's JSON,
// which may be the partial one of a failed plan. declare may be nil.
func ReadSecrets(raw []byte, declare Declarer) (secret.Catalog, error) {
	secrets := secret.Collector{}
	src, err := planjson.Read(raw, secrets.Marked)
	if err != nil && (src == nil || !src.Errored) {
		return secret.Catalog{}, err
	}
	collectMarked(secrets, src)
	guesser := secret.NewGuesser()
	for i := range src.Changes {
		guesser.Search("", []any{src.Changes[i].Change.Before, src.Changes[i].Change.After})
	}
	partial := Plan{readings: outputReadings(raw), guessed: guesser.Found}
	return secrets.With(partial.collectUnmarked(partial.declareOutputs(declare))).Catalog().Distinctive(), nil
}

// collectMarked collects the marked secrets of planned, drifted and deferred changes.
func collectMarked(secrets secret.Collector, src *planjson.Plan) {
	take := func(d *planjson.Delta) {
		secrets.Marked(d.Before, d.BeforeSensitive)
		secrets.Marked(d.After, d.AfterSensitive)
	}
	for _, changes := range [][]planjson.Change{src.Changes, src.Drift} {
		for i := range changes {
			take(&changes[i].Change)
		}
	}
	for i := range src.Deferred {
		take(&src.Deferred[i].Change.Change)
	}
	for _, in := range src.Invocations {
		secrets.Marked(in.Config, in.Sensitive)
	}
	untouched, _ := src.Untouched() // decodeChanges reports the error
	for _, outputs := range []map[string]planjson.Delta{src.Outputs, untouched} {
		for name, d := range outputs {
			secrets.MarkedAs(name, d.Before, d.BeforeSensitive)
			secrets.MarkedAs(name, d.After, d.AfterSensitive)
		}
	}
}

// redactError removes secrets from an error, which may name a change by its key.
func (p *Plan) redactError(err error) error {
	var e *problem.Error
	if !errors.As(err, &e) {
		return err
	}
	return problem.New(e.Code, "%s", p.Redact(e.Message)).WithHint("%s", e.Hint)
}

// Number returns the canonical form of a JSON number: 1.0, 1e0 and 1 all become 1. It is exact, so two
// numbers are equal if and only if their forms are. It fails if text is not a JSON number or is beyond
// 1e99999 in either direction.
func Number(text string) (json.Number, error) { return planjson.Number(text) }

// decodeChanges reads planned changes and drift. Policies do not evaluate drift, but it must be
// well-formed too.
func (p *Plan) decodeChanges(src *planjson.Plan) (err error) {
	if p.Changes, err = decodeAll(src.Changes); err != nil {
		return err
	}
	if p.Invocations, err = decodeInvocations(src.Invocations); err != nil {
		return err
	}
	for i := range src.Drift {
		deriveAddress(&src.Drift[i])
	}
	if p.Drifted, err = decodeAll(src.Drift); err != nil {
		return err
	}
	for i := range src.Deferred {
		c, err := decodeChange(&src.Deferred[i].Change)
		if err != nil {
			return err
		}
		c.Reason = src.Deferred[i].Reason
		p.Deferred = append(p.Deferred, c)
	}
	if p.Outputs, err = decodeOutputs(src, src.Outputs); err != nil {
		return err
	}
	untouched, err := src.Untouched()
	if err != nil {
		return err
	}
	if p.untouched, err = decodeOutputs(src, untouched); err != nil {
		return err
	}
	return p.rejectDuplicates()
}

func decodeOutputs(src *planjson.Plan, all map[string]planjson.Delta) (out []Output, err error) {
	for name, d := range all {
		o, err := decodeOutput(name, &d)
		if err != nil {
			return nil, err
		}
		block, declared := src.Configuration.Root.Outputs[name]
		o.Type, o.Public = src.OutputType(name), declared && !block.Sensitive
		out = append(out, o)
	}
	// Outputs come from a JSON object, which is unordered.
	slices.SortFunc(out, func(a, b Output) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}

// rejectDuplicates rejects a plan with duplicate changes for one object, because a change is identified
// by its address and deposed key.
func (p *Plan) rejectDuplicates() error {
	type identity struct{ address, deposed string }
	known := map[identity]bool{}
	for i := range p.Changes {
		c := &p.Changes[i]
		id := identity{c.Address, c.Deposed}
		if known[id] {
			return problem.New(api.Invalid, "the plan has two changes for %s", nameOf(c.Address, c.Deposed)).
				WithHint("the file may have been edited; %s", planjson.Hint)
		}
		known[id] = true
	}
	return nil
}

func convertChecks(all []planjson.Check) []Check {
	var out []Check
	for _, c := range all {
		check := Check{Address: c.Address.Display, Status: c.Status}
		for _, instance := range c.Instances {
			for _, p := range instance.Problems {
				check.Problems = append(check.Problems, p.Message)
			}
		}
		out = append(out, check)
	}
	return out
}
