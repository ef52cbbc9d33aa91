package report

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report/page"
)

// groupMin is the number of findings from which a rule's findings are grouped. Fewer findings take less space on their
// own.
const groupMin = 3

// A RuleGroup is one entry of a report for people: a finding on its own, or the findings of one
// rule, with the text that they share said once (docs/reference/report.md#findings-of-one-rule).
type RuleGroup struct {
	Findings []api.Finding
	Message  string   // the start of every message; may be ""
	Details  []string // for each finding, the rest of its message after Message; may be ""
}

// IsSingle reports whether the entry is a finding on its own.
func (g RuleGroup) IsSingle() bool { return len(g.Findings) == 1 }

// Summary counts the findings, and gives the text that they share.
func (g RuleGroup) Summary() string {
	return joinText(page.Plural(len(g.Findings), "finding"), g.Message)
}

// DetailLines returns a line of plain text for each finding, without the text of the summary.
func (g RuleGroup) DetailLines() (lines []string) {
	for i, f := range g.Findings {
		subject := f.Address
		if subject == "" {
			subject = generalSubject(f)
		}
		lines = append(lines, joinText(subject, JoinOutput(f.Engine, g.Details[i]))+checkPosition(f))
	}
	return lines
}

func checkPosition(f api.Finding) string {
	if f.Engine != api.Checks || len(f.Positions) == 0 {
		return ""
	}
	return " (" + f.Positions[0] + ")"
}

// sharedPositions returns the positions that every finding has, such as that of the rule.
func (g RuleGroup) sharedPositions() []string {
	shared := slices.Clone(g.Findings[0].Positions)
	for _, f := range g.Findings[1:] {
		shared = slices.DeleteFunc(shared, func(at string) bool { return !slices.Contains(f.Positions, at) })
	}
	return shared
}

func otherPositions(f api.Finding, shared []string) []string {
	return slices.DeleteFunc(slices.Clone(f.Positions), func(at string) bool { return slices.Contains(shared, at) })
}

// GroupByRule groups the findings of each rule. It keeps the order of the findings, and puts each group at the position
// of its first finding.
func GroupByRule(findings []api.Finding) (groups []RuleGroup) {
	type key struct {
		plan, policy, rule, exception string
		rank                          int
	}
	keyOf := func(f api.Finding) key {
		return key{f.Plan, f.Policy, identifyRule(f.RuleName(), f.Address, messageBeforePositions(f)), ExceptionNote(f), policy.Rank(f)}
	}
	for _, members := range gather(findings, keyOf) {
		var addresses, messages []string
		for _, f := range members {
			addresses = append(addresses, f.Address)
			messages = append(messages, messageBeforePositions(f))
		}
		g := RuleGroup{Findings: members}
		g.Message, g.Details = splitMessages(addresses, messages)
		groups = append(groups, g)
	}
	return groups
}

// A LineGroup is a [RuleGroup] of [FindingLines], which is the form in which rollouts store findings.
type LineGroup struct {
	Members []int    // indexes of the lines
	Rows    []string // the text of a single finding, or else a heading followed by a row for each member
}

// GroupLines is [GroupByRule] for [FindingLines]. A line that is not a finding stays on its own.
func GroupLines(lines []FindingLine) (groups []LineGroup) {
	type indexed struct {
		index int
		FindingLine
	}
	var all []indexed
	for i, line := range lines {
		all = append(all, indexed{i, line})
	}
	keyOf := func(l indexed) [2]string {
		if l.source == "" {
			return [2]string{"", l.Text}
		}
		return [2]string{l.describeRule(), identifyRule(l.rule, l.address, l.message)}
	}

	for _, members := range gather(all, keyOf) {
		if members[0].source == "" || len(members) == 1 {
			for _, l := range members {
				groups = append(groups, LineGroup{Members: []int{l.index}, Rows: []string{l.Text}})
			}
			continue
		}
		var g LineGroup
		var rule RuleGroup
		var addresses, messages []string
		for _, l := range members {
			g.Members = append(g.Members, l.index)
			rule.Findings = append(rule.Findings, api.Finding{Address: l.address})
			addresses = append(addresses, l.address)
			messages = append(messages, l.message)
		}
		rule.Message, rule.Details = splitMessages(addresses, messages)
		g.Rows = append([]string{members[0].describeRule() + " " + rule.Summary()}, rule.DetailLines()...)
		groups = append(groups, g)
	}
	return groups
}

// gather groups items by key. The items of a key form one group if there are at least groupMin of them; otherwise each
// forms a group of its own.
func gather[T any, K comparable](items []T, keyOf func(T) K) (groups [][]T) {
	keys := make([]K, len(items))
	counts := map[K]int{}
	for i, item := range items {
		keys[i] = keyOf(item)
		counts[keys[i]]++
	}
	position := map[K]int{}
	for i, item := range items {
		if at, started := position[keys[i]]; started && counts[keys[i]] >= groupMin {
			groups[at] = append(groups[at], item)
			continue
		}
		position[keys[i]] = len(groups)
		groups = append(groups, []T{item})
	}
	return groups
}

// identifyRule returns the key by which a rule's findings are grouped. Rego rules that are all named deny, violation or
// warn are told apart by the start of their message. That is needed only if the rule's name lacks the digest of its
// definition, as in comments and in the findings that earlier releases stored.
func identifyRule(rule, address, message string) string {
	if !isUnnamed(rule) {
		return rule
	}
	topic, _, _ := strings.Cut(withoutAddress(address, message), ": ")
	return rule + " " + topic
}

func isUnnamed(rule string) bool { return slices.Contains([]string{"deny", "violation", "warn"}, rule) }

func withoutAddress(address, message string) string {
	if address == "" {
		return message
	}
	return strings.ReplaceAll(strings.TrimPrefix(message, address+": "), address, "…")
}

// splitMessages returns the clauses with which all messages start, and the rest of each.
func splitMessages(addresses, messages []string) (shared string, rests []string) {
	rests = make([]string, len(messages))
	if len(messages) == 1 {
		return messages[0], rests
	}
	shared = withoutAddress(addresses[0], messages[0])
	alike := true
	for i, message := range messages {
		alike = alike && withoutAddress(addresses[i], message) == shared
	}
	if alike {
		return shared, rests
	}

	shared = messages[0]
	for _, message := range messages {
		for shared != "" && !startsWithClauses(message, shared) {
			shared = shared[:max(0, strings.LastIndex(shared, ": "), strings.LastIndex(shared, " ("))]
		}
	}
	for i, message := range messages {
		rests[i] = message
		if shared != "" {
			rests[i] = strings.TrimLeft(strings.TrimPrefix(message[len(shared):], ":"), " ")
		}
	}
	return shared, rests
}

func startsWithClauses(message, start string) bool {
	rest, found := strings.CutPrefix(message, start)
	return found && (rest == "" || strings.HasPrefix(rest, ": ") || strings.HasPrefix(rest, " ("))
}

// joinText puts a colon between a subject and its text, if there is any.
func joinText(subject, text string) string {
	if text == "" {
		return subject
	}
	return subject + ": " + text
}
