package markup

import (
	"strings"
	"testing"

	"github.com/yuin/goldmark"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/comment"
)

func TestConversions(t *testing.T) {
	for _, c := range []struct{ name, source, want string }{
		{name: "an alert", source: "> [!CAUTION]\n> - lost\n", want: "> **Caution**\n>\n> - lost\n"},
		{name: "a fold", source: "<details><summary><b>In 3</b></summary>\n\ntext\n\n</details>\n", want: "**In 3**\n\ntext\n\n\n"},
		{name: "a fold in a list", source: "- a\n\n  <details open><summary>More</summary>\n\n  - b\n", want: "- a\n\n  **More**\n\n  - b\n"},
		{name: "a comment", source: "<!-- assize:cut -->\n## Title\n", want: "\n## Title\n"},
		{name: "a comment of two lines", source: "<!-- a\nb -->\ntext", want: "\ntext"},
		{name: "a code element", source: "In <code>a`&lt;b&gt; @all</code>.", want: "In `` a`<b> @all ``."},
		{name: "a code span", source: "`<b>` and `> [!NOTE]`", want: "`<b>` and `> [!NOTE]`"},
		{name: "a code block", source: "````diff\n```\n<details>\n> [!NOTE]\n````\n", want: "````diff\n```\n<details>\n> [!NOTE]\n````\n"},
	} {
		if got := WithoutHTML(WithoutAlerts(c.source)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestWholeCommentHasNoHTML(t *testing.T) {
	const usersText = "<script>x</script>"
	r := v1.Rollout{Verdict: "Planned", Risks: []string{"lost " + usersText}}
	for i := range 30 {
		r.Stacks = append(r.Stacks, v1.RolloutStack{Key: strings.Repeat("a", i+1), Status: api.StackPlanned, Plan: "+ " + usersText})
	}
	render := func(source string) string {
		var page strings.Builder
		if err := goldmark.Convert([]byte(source), &page); err != nil {
			t.Fatal(err)
		}
		return page.String()
	}
	const omitted = "raw HTML omitted"
	source := comment.PullRequest(r)
	if !strings.Contains(render(source), omitted) {
		t.Fatalf("the comment has no HTML to remove:\n%s", source)
	}

	converted := WithoutHTML(WithoutAlerts(source))
	if page := render(converted); strings.Contains(page, omitted) || strings.Contains(page, "[!") {
		t.Errorf("HTML or an alert is left:\n%s", converted)
	}
	if strings.Count(converted, usersText) != strings.Count(source, usersText) {
		t.Errorf("users' text has changed:\n%s", converted)
	}
}
