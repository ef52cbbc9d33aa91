package manual_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	page    = "docs/guides/forges.md"
	section = "docs/reference/refusals.md#local_state"
	site    = manual.Site("https://assize.test")
)

// expand writes out PAGE and SECTION, and their links after an @.
var expand = strings.NewReplacer("@PAGE", string(site)+"/"+page, "@SECTION", string(site)+"/"+section, "PAGE", page, "SECTION", section).Replace

func TestWithCommands(t *testing.T) {
	for text, want := range map[string]string{
		"SECTION":                  "assize manual SECTION",
		"see: SECTION\nsee: PAGE":  "see: assize manual SECTION\nsee: assize manual PAGE",
		"fix it; see PAGE":         "fix it; see `assize manual PAGE`",
		"See\nPAGE. Then restart.": "See\n`assize manual PAGE`. Then restart.",
		"move it (PAGE), or":       "move it (`assize manual PAGE`), or",
		"PAGE lists the fields":    "`assize manual PAGE` lists the fields",
		"see `PAGE`":               "see `assize manual PAGE`",
	} {
		got := manual.WithCommands(expand(text))
		if got != expand(want) {
			t.Errorf("%q became %q, want %q", text, got, expand(want))
		}
		if again := manual.WithCommands(got); again != got {
			t.Errorf("%q changed again, to %q", got, again)
		}
	}
}

func TestPathsOfUsersAreNoReferences(t *testing.T) {
	for _, text := range []string{
		"PAGE has changed",
		"the file PAGE has changed",
		"see docs/guides/tagging.md",
		"see modules/PAGE",
		"see https://example.test/SECTION",
		"see PAGEx",
		"[the guide](PAGE)",
		`source = "SECTION"`,
		"we foresee PAGE",
	} {
		if found := manual.Find(expand(text)); len(found) > 0 {
			t.Errorf("%q: found %v", text, found)
		}
	}
}

func TestLinkMarkdown(t *testing.T) {
	const footer = "\n\nIn the manual: [`PAGE`](@PAGE)\n"
	for text, want := range map[string]string{
		"fix it; see PAGE.":                          "fix it; see [PAGE](@PAGE).",
		"manual: `SECTION`, `SECTION`\n":             "manual: [`SECTION`](@SECTION), [`SECTION`](@SECTION)\n",
		"`a` moved `(PAGE)`, or":                     "`a` moved [`(PAGE)`](@PAGE), or",
		"hint: `ask @all; see PAGE`":                 "hint: `ask @all; see PAGE`" + footer,
		"`` @all see `PAGE` @all ``":                 "`` @all see `PAGE` @all ``" + footer,
		"````diff\n```\n- see PAGE\n````\nsee it":    "````diff\n```\n- see PAGE\n````\nsee it" + footer,
		"    see PAGE\n<li><code>see PAGE</code>":    "    see PAGE\n<li><code>see PAGE</code>" + footer,
		"```\nsee PAGE\n```\nsee PAGE":               "```\nsee PAGE\n```\nsee [PAGE](@PAGE)",
		"the stack `docs` has changed `PAGE` itself": "the stack `docs` has changed `PAGE` itself",
	} {
		if got := site.LinkMarkdown(expand(text), 1000); got != expand(want) {
			t.Errorf("%q became\n%q, want\n%q", text, got, expand(want))
		}
	}
}

func TestLinkMarkdownKeepsItsLimit(t *testing.T) {
	text := expand("see PAGE\n\n    see SECTION\n")
	whole := site.LinkMarkdown(text, 1000)
	for limit := len(text); limit <= len(whole); limit++ {
		if got := site.LinkMarkdown(text, limit); len(got) > limit || limit == len(whole) && got != whole {
			t.Fatalf("a limit of %d gives %q", limit, got)
		}
	}
}

func TestLinkHTML(t *testing.T) {
	for text, want := range map[string]string{
		"<p>See PAGE.</p>":                           `<p>See <a href="/PAGE">PAGE</a>.</p>`,
		"<article><code>SECTION</code></article>":    `<article><code><a href="/SECTION">SECTION</a></code></article>`,
		`<input value="see PAGE"><p></p>`:            `<input value="see PAGE"><p></p>`,
		`<a href="/">see PAGE</a>(PAGE)<p>`:          `<a href="/">see PAGE</a>(<a href="/PAGE">PAGE</a>)<p>`,
		`<textarea name="a">see PAGE</textarea><br>`: `<textarea name="a">see PAGE</textarea><br>`,
	} {
		if got := manual.LinkHTML(expand(text)); got != expand(want) {
			t.Errorf("%q became %q, want %q", text, got, expand(want))
		}
	}
}

func TestSourceSite(t *testing.T) {
	for version, want := range map[string]string{
		"v1.2.3":                             "v1.2.3",
		"v1.2.3-rc.1":                        "v1.2.3-rc.1",
		"v1.2.3-dirty":                       "v1.2.3",
		"v1.2.3-4-g0a42e7d5":                 "0a42e7d5",
		"0a42e7d5-dirty":                     "0a42e7d5",
		"v0.0.0-20260102030405-0a42e7d51234": "0a42e7d51234",
		"dev":                                "main",
		"":                                   "main",
	} {
		if got := manual.SourceSite(version).LinkText("see " + page); !strings.HasSuffix(got, "/blob/"+want+"/"+page) {
			t.Errorf("%q: got %s, want the revision %s", version, got, want)
		}
	}
}

func TestRead(t *testing.T) {
	const (
		first  = "## The `first` step\n\n```sh\n# no heading\n```\n\n### Detail\n\ntext\n"
		second = "## Second\n"
		whole  = "# Forges\n\n" + first + "\n" + second
	)
	files := fstest.MapFS{"README.md": {Data: []byte("# Index\n")}, "guides/forges.md": {Data: []byte(whole)}}
	for address, want := range map[string]string{
		"":                             "# Index\n",
		"PAGE":                         whole,
		"guides/forges#the-first-step": first,
		"@PAGE#second":                 second,
		"PAGE#no-heading":              `the page guides/forges.md has no section "no-heading"; to read the whole page, run: assize manual PAGE`,
		"forges":                       `the manual has no page "forges.md"; did you mean PAGE or docs/reference/forges.md?`,
		"../go":                        `the manual has no page "../go.md"; to list the pages, run: assize manual`,
	} {
		got, err := manual.Read(files, manual.ParseAddress(expand(address)))
		if err != nil {
			got = err.Error() + "; " + problem.Hint(err)
		}
		if got != expand(want) {
			t.Errorf("%q: got %q, want %q", address, got, expand(want))
		}
	}
}
