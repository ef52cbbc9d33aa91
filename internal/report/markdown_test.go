package report_test

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	extensionast "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/text"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report"
)

// assertMarkdown renders the comment and looks for anything that is neither our
// own structure nor a code span.
func assertMarkdown(t rapid.TB, c api.Check) {
	t.Helper()
	out := formatOutput(t, "markdown", c, report.Options{})
	if len(out) > 60_000 {
		t.Fatalf("%d bytes", len(out))
	}
	source := []byte(out)
	doc := goldmark.New(goldmark.WithExtensions(extension.GFM)).Parser().Parse(text.NewReader(source))
	reported, plain := 0, strings.Builder{}
	err := ast.Walk(doc, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Document, *ast.Paragraph, *ast.TextBlock, *ast.List:
		case *ast.ListItem:
			if isBelowRule(n) {
				reported++
			}
		case *ast.CodeSpan:
			return ast.WalkSkipChildren, nil // untrusted text, shown verbatim
		case *ast.Text:
			plain.Write(n.Segment.Value(source))
			plain.WriteByte('\n')
		case *ast.Heading:
			if n.Level != 3 && n.Level != 4 {
				return ast.WalkStop, fmt.Errorf("a heading of level %d", n.Level)
			}
		case *ast.Emphasis:
			if n.Level != 2 {
				return ast.WalkStop, fmt.Errorf("emphasis of level %d", n.Level)
			}
			first, ok := n.FirstChild().(*ast.Text)
			if ok && slices.Contains([]string{"DENY", "WARN", "EXCEPTED"}, string(first.Segment.Value(source))) && parentItem(n.Parent().Parent()) != nil {
				reported++
			}
		case *ast.HTMLBlock:
			if html := string(n.Lines().Value(source)); !ourHTML.MatchString(html) {
				return ast.WalkStop, fmt.Errorf("HTML: %q", html)
			}
		case *extensionast.Table, *ast.Link, *ast.Image, *ast.AutoLink, *ast.RawHTML:
			return ast.WalkStop, fmt.Errorf("%s", n.Kind())
		default:
			return ast.WalkStop, fmt.Errorf("%s", n.Kind())
		}
		return ast.WalkContinue, nil
	})
	if err != nil {
		t.Fatalf("%v in\n%s", err, out)
	}
	if left := regexp.MustCompile(`Left out: .*?(\d+) finding`).FindStringSubmatch(out); left != nil {
		n, _ := strconv.Atoi(left[1])
		reported += n
	}
	if reported != len(c.Findings) {
		t.Fatalf("%d findings are shown or counted, want %d:\n%s", reported, len(c.Findings), out)
	}
	for line := range strings.SplitSeq(plain.String(), "\n") {
		if !ourWords.MatchString(line) {
			t.Fatalf("unexpected line %q in\n%s", line, out)
		}
	}
}

// parentItem returns the list item that another one is below, or nil.
func parentItem(item ast.Node) *ast.ListItem {
	parent, _ := item.Parent().Parent().(*ast.ListItem)
	return parent
}

// isBelowRule reports whether a list item belongs to one that starts with a level.
func isBelowRule(item ast.Node) bool {
	parent := parentItem(item)
	return parent != nil && parent.FirstChild().FirstChild().Kind() == ast.KindEmphasis
}

var (
	ourHTML  = regexp.MustCompile(`^ *(<details( open)?><summary>\d+ [a-z ]+</summary>\n|</details>\n)$`)
	ourWords = regexp.MustCompile(`^[✅❌⚠️ A-Za-z0-9,.:;()-]*$`)
)

// TestTruncation pins what a comment keeps of a very long result.
func TestTruncation(t *testing.T) {
	t.Parallel()
	v := newVerdict(api.Failed, "big")
	for i := range 5000 {
		lvl := api.Warn
		if i%20 == 19 {
			lvl = api.Deny
		}
		v.Findings = append(v.Findings, newFinding(lvl, "big", fmt.Sprintf("terraform_data.x[%d]", i/2), "create", strings.Repeat("m", 60)))
	}
	long := v
	long.Findings = []api.Finding{newFinding(api.Deny, strings.Repeat("`r", 5000), strings.Repeat("é|", 50_000), "create", strings.Repeat("::x\n", 100_000))}
	many := make([]policy.EvaluatedPlan, 3000)
	for i := range many {
		many[i] = policy.EvaluatedPlan{Plan: planOf(fmt.Sprintf("infra/%d/plan.json", i)), Verdicts: []api.Verdict{newVerdict(api.Passed, "r")}}
	}
	for name, check := range map[string]api.Check{"findings": collectVerdicts("plan.json", v), "long": collectVerdicts("plan.json", long), "plans": policy.Collect(many)} {
		out := renderFormat(t, "markdown", check, report.Options{})
		assertMarkdown(t, check)
		denied, warned, _ := strings.Cut(out, "**WARN**")
		denies, warns := strings.Count(denied, "terraform_data.x["), strings.Count(warned, "terraform_data.x[")
		if name == "findings" && (denies != 250 || warns == 0 || len(out) < 50_000) {
			t.Errorf("%s: %d denies and %d warnings in %d bytes, want all 250 denies and as many warnings as fit", name, denies, warns, len(out))
		}
		if left := strings.Contains(out, "**Left out: "); left != (name != "long") {
			t.Errorf("%s: left out is %v:\n%s", name, left, out)
		}
	}
}
