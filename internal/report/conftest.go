package report

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// ConftestFormats lists the values of conftest's --output. Standard formats are
// shared with [Formats]; the others follow conftest's layout, for scripts that parse it.
func ConftestFormats() []Format {
	return []Format{
		{"stdout", conftestText}, {"json", conftestJSON}, {"tap", conftestTAP}, {"table", conftestTable},
		{"junit", JUnit}, {"github", GitHub}, {"azuredevops", conftestAzure}, {"sarif", SARIF},
	}
}

// noNamespace is conftest's placeholder for a result outside of any package.
const noNamespace = "-"

// A conftestResult holds the results for one plan and one namespace.
type conftestResult struct {
	Filename   string            `json:"filename"`
	Namespace  string            `json:"namespace"`
	Successes  int               `json:"successes"`
	Warnings   []conftestMessage `json:"warnings,omitempty"`
	Failures   []conftestMessage `json:"failures,omitempty"`
	Exceptions []conftestMessage `json:"exceptions,omitempty"`
	Notes      []conftestMessage `json:"notes,omitempty"`
}

type conftestMessage struct {
	Msg      string         `json:"msg"`
	Metadata map[string]any `json:"metadata,omitempty"`
}

type conftestResults []*conftestResult

// toConftest groups a check by plan and namespace. Errors become failures, so a
// script that only counts failures cannot take them for a pass.
func toConftest(c api.Check) conftestResults {
	results := conftestResults{}
	index := map[[2]string]*conftestResult{}
	at := func(plan, namespace string) *conftestResult {
		key := [2]string{plan, namespace}
		if index[key] == nil {
			index[key] = &conftestResult{Filename: plan, Namespace: namespace}
			results = append(results, index[key])
		}
		return index[key]
	}
	evaluated := map[string]bool{}
	for _, v := range c.Policies {
		evaluated[v.Plan] = true
		addConftestVerdict(v, func(namespace string) *conftestResult { return at(v.Plan, namespace) })
	}
	for _, p := range c.Plans {
		if p.Error != "" || !evaluated[p.Path] {
			at(p.Path, noNamespace).addError(cmp.Or(p.Error, "no policy was evaluated"), p.Hint)
		}
		if text := describeInvocations(p); text != "" {
			at(p.Path, noNamespace).addNote(text)
		}
	}
	return results
}

func (r *conftestResult) addError(text, hint string) {
	if hint != "" {
		text += "; hint: " + hint
	}
	r.Failures = append(r.Failures, conftestMessage{text, map[string]any{"error": true}})
}

func (r *conftestResult) addNote(text string) { r.Notes = append(r.Notes, conftestMessage{Msg: text}) }

func addConftestVerdict(v api.Verdict, at func(namespace string) *conftestResult) {
	namespaces, common := ruleNamespaces(v)
	if v.Outcome == api.Errored {
		at(common).addError(v.Path+": "+v.Error, v.Hint)
	}
	for _, rule := range v.Rules {
		at(cmp.Or(namespaces[rule.Rule], common)).Successes++
	}
	fired := map[string]bool{}
	for _, f := range v.Findings {
		r, m := at(cmp.Or(namespaces[f.Rule], common)), toConftestMessage(f, namespaces[f.Rule])
		if !fired[f.Rule] {
			fired[f.Rule], r.Successes = true, max(0, r.Successes-1)
		}
		switch {
		case f.Excepted:
			r.Exceptions = append(r.Exceptions, m)
		case f.Level == api.Warn || v.Enforcement == api.Advisory:
			r.Warnings = append(r.Warnings, m)
		default:
			r.Failures = append(r.Failures, m)
		}
	}
	for _, note := range v.Notes {
		at(common).addNote(note)
	}
}

// ruleNamespaces returns the package of each Rego rule, and the package that all the rules share, or else noNamespace.
func ruleNamespaces(v api.Verdict) (byRule map[string]string, common string) {
	if v.Engine != api.Rego || v.Contract != nil {
		return nil, noNamespace
	}
	byRule = map[string]string{}
	for _, rule := range v.Rules {
		namespace := "main"
		if dot := strings.LastIndexByte(rule.Rule, '.'); dot >= 0 {
			namespace = rule.Rule[:dot]
		}
		if byRule[rule.Rule], common = namespace, cmp.Or(common, namespace); common != namespace {
			common = noNamespace
		}
	}
	return byRule, cmp.Or(common, noNamespace)
}

func toConftestMessage(f api.Finding, namespace string) conftestMessage {
	m := conftestMessage{Msg: f.Message, Metadata: map[string]any{}}
	maps.Copy(m.Metadata, f.Details)
	if namespace != "" {
		m.Metadata["query"] = "data." + namespace + "." + strings.TrimPrefix(f.Rule, namespace+".")
	} else {
		m.Metadata["rule"] = f.Rule
	}
	if f.Address != "" {
		m.Metadata["address"] = f.Address
		if f.Engine != api.Rego {
			m.Msg = f.Address + ": " + m.Msg
		}
	}
	return m
}

// A conftestKind is a kind of result, as each line format spells it.
type conftestKind struct {
	name, label, tap, azure string
	color                   page.Color
}

// A conftestRow is one message, escaped for a single line.
type conftestRow struct {
	conftestKind
	file, namespace, message string
}

func (r conftestRow) String() string {
	parts := slices.DeleteFunc([]string{r.file, r.namespace}, func(s string) bool { return s == "-" })
	return "- " + strings.Join(append(parts, r.message), " - ")
}

func (results conftestResults) tableRows() (rows []conftestRow) {
	for _, r := range results {
		add := func(kind conftestKind, messages []conftestMessage) {
			for _, m := range messages {
				rows = append(rows, conftestRow{kind, page.Visible(r.Filename), page.Visible(r.Namespace), page.Visible(m.Msg)})
			}
		}
		add(conftestKind{"warning", "WARN", "not ok", "warning", page.Yellow}, r.Warnings)
		add(conftestKind{"failure", "FAIL", "not ok", "error", page.Red}, r.Failures)
		add(conftestKind{"exception", "EXCP", "ok", "warning", page.Cyan}, r.Exceptions)
		add(conftestKind{name: "success", tap: "ok"}, slices.Repeat([]conftestMessage{{Msg: "SUCCESS"}}, r.Successes))
		add(conftestKind{name: "note", label: "NOTE", color: page.Dim}, r.Notes)
	}
	return rows
}

// conftestTotals returns the summary line, which Atlantis parses.
func conftestTotals(rows []conftestRow) string {
	n := map[string]int{}
	for _, row := range rows {
		n[row.name]++
	}
	return fmt.Sprintf("%s, %d passed, %s, %s, %s", page.Plural(len(rows)-n["note"], "test"), n["success"],
		page.Plural(n["warning"], "warning"), page.Plural(n["failure"], "failure"), page.Plural(n["exception"], "exception"))
}

func conftestJSON(w io.Writer, c api.Check, _ Options) error { return page.JSON(w, toConftest(c)) }

func conftestText(w io.Writer, c api.Check, o Options) error {
	p, rows := page.New(o.pageOptions()), toConftest(c).tableRows()
	for _, row := range rows {
		if row.label != "" {
			p.Line(0, p.Paint(row.color, row.label)+" "+row.String())
		}
	}
	p.Line(0, "")
	p.Line(0, conftestTotals(rows))
	_, err := p.WriteTo(w)
	return err
}

func conftestTAP(w io.Writer, c api.Check, _ Options) error {
	// An unescaped # starts a TAP directive, which can turn a failure into a pass.
	escape := strings.NewReplacer(`\`, `\\`, "#", `\#`)
	var body []byte
	tests := 0
	for _, row := range toConftest(c).tableRows() {
		if row.tap == "" {
			body = fmt.Appendf(body, "# note %s\n", row)
			continue
		}
		tests++
		body = fmt.Appendf(body, "%s %d %s\n", row.tap, tests, escape.Replace(row.String()))
	}
	_, err := fmt.Fprintf(w, "1..%d\n%s", tests, page.Disarm(body))
	return err
}

func conftestTable(w io.Writer, c api.Check, _ Options) error {
	text := []byte("RESULT\tFILE\tNAMESPACE\tMESSAGE\n")
	for _, row := range toConftest(c).tableRows() {
		text = fmt.Appendf(text, "%s\t%s\t%s\t%s\n", row.name, row.file, row.namespace, row.message)
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if _, err := table.Write(page.Disarm(text)); err != nil {
		return err
	}
	return table.Flush()
}

func conftestAzure(w io.Writer, c api.Check, _ Options) error {
	var text []byte
	rows := toConftest(c).tableRows()
	for _, row := range rows {
		line := page.Disarm(fmt.Appendf(nil, "file=%s --> %s", row.file, row.message))
		switch {
		case row.azure != "":
			// Escape %, because the Azure Pipelines agent decodes %0A in a command into a line break.
			text = fmt.Appendf(text, "##vso[task.logissue type=%s] %s\n", row.azure, bytes.ReplaceAll(line, []byte("%"), []byte("%AZP25")))
		case row.label != "":
			text = fmt.Appendf(text, "%s %s\n", row.name, line)
		}
	}
	_, err := fmt.Fprintf(w, "%s%s\n", text, conftestTotals(rows))
	return err
}
