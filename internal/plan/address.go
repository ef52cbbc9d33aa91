package plan

// RedactAddress redacts an address for display (see [secret.Set.Address]). A string that is not an
// address in the plan came from a policy, and is redacted as ordinary text.
func (p *Plan) RedactAddress(address string) string {
	if !p.addresses[address] {
		return p.Redact(address)
	}
	return p.secrets.Address(address)
}

// ReviewAddress is [Plan.RedactAddress] for a reviewer, who must know which instance changes. The tools allow no
// sensitive instance key, so a key that equals a setting in a sensitive object is not a copy of it, and is shown.
func (p *Plan) ReviewAddress(address string) string {
	if !p.addresses[address] {
		return p.Redact(address)
	}
	secrets := p.secrets.WithoutParts()
	return secrets.Address(address)
}

// ShownReplacePaths returns the paths that force a replacement, safe for display. A path into a
// sensitive value is cut there, because a secret's keys are part of it. The resource's top-level
// keys come from its schema and are kept.
func (p *Plan) ShownReplacePaths(c *Change) []string {
	var out []string
	for _, text := range c.ReplacePaths {
		out = append(out, p.Redact(upToSecret(text, c)))
	}
	return out
}

func upToSecret(text string, c *Change) string {
	path, err := ParsePath(text)
	if err != nil {
		return text // only an empty path fails to parse; it means the whole resource
	}
	before, after := c.BeforeSensitive, c.AfterSensitive
	for i, step := range path {
		if i > 0 && (before == true || after == true) {
			return path[:i].String()
		}
		before, after = marksBelow(before, step), marksBelow(after, step)
	}
	return text
}

// Redact replaces every secret of the plan in text by (sensitive), also where
// it is escaped or encoded (see [secret.Set.Redact]).
func (p *Plan) Redact(text string) string { return p.secrets.Redact(text) }

// RedactEncoded masks only the encoded copies of the plan's secrets, which a [Plan.Redactor] does not mask.
func (p *Plan) RedactEncoded(text string) string { return p.secrets.RedactEncoded(text) }

// Redactor returns a [Plan.Redact] that leaves the given texts intact, such as the
// messages that a policy's author wrote.
func (p *Plan) Redactor(public []string) func(string) string { return p.secrets.Redactor(public) }

// DistinctiveRedactor returns a [Plan.Redactor] that ignores short and common secrets,
// for text that does not come from the plan.
func (p *Plan) DistinctiveRedactor() func(string) string {
	distinctive := p.secrets.Distinctive()
	return distinctive.Redactor(nil)
}

// HasSecret reports whether a secret of the plan is anywhere in v, keys
// included.
func (p *Plan) HasSecret(v any) bool { return p.secrets.In(v) }

// ownAddresses collects every address that the plan has itself.
func (p *Plan) ownAddresses() map[string]bool {
	known := map[string]bool{}
	for _, changes := range [][]Change{p.Changes, p.Deferred} {
		for i := range changes {
			c := &changes[i]
			known[c.Address], known[c.PreviousAddress], known[c.Module] = true, true, true
		}
	}
	for i := range p.Invocations {
		known[p.Invocations[i].Address] = true
	}
	for _, c := range p.Checks {
		known[c.Address] = true
	}
	for _, m := range p.Modules {
		known[m.Address] = true
	}
	return known
}
