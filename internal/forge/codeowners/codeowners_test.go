package codeowners

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/forge"
)

// describeOwners returns a file's lists of owners, or the invalid line that covers it.
func describeOwners(kind, name, text, file string) string {
	lists, invalid := Read(fstest.MapFS{name: {Data: []byte(text)}}, kind).Owners(file)
	var all []string
	for _, owners := range lists {
		all = append(all, strings.Join(owners, " "))
	}
	return cmp.Or(invalid, strings.Join(all, " and "))
}

func TestGitHubSyntax(t *testing.T) {
	const broad, invalid = "all", "CODEOWNERS:2"
	for _, c := range []struct{ line, file, want string }{
		{"/stacks/env=prod/ @acme/sre", "stacks/env=prod/main.tf", "acme/sre"},
		{"/stacks/env=prod/ @acme/sre", "stacks/env=dev/main.tf", broad},
		{"a~b,c:d+e$/ @x", "stacks/a~b,c:d+e$/main.tf", "x"},
		{"/zürich/m?in.tf @x", "zürich/mäin.tf", "x"},
		{"/{a,b}/ @x", "{a,b}/main.tf", "x"},
		{"/{a,b}/ @x", "a/main.tf", broad},
		{`/my\ stack/\[id\]/ @x`, "my stack/[id]/main.tf", "x"},
		{"/c#/ @x\t@y.z ops@example.technology #a @comment\r", "c#/main.tf", "x y.z ops@example.technology"},
		{"*.tf @x", "a/b/main.tf", "x"},
		{"*.TF @x", "a/b/main.tf", broad},
		{"net/* @x", "net/main.tf", "x"},
		{"net/* @x", "net/sub/main.tf", broad},
		{"net/ @x", "a/net/sub/main.tf", "x"},
		{"net/ @x", "a/net", broad},
		{"a/net @x", "a/net/main.tf", "x"},
		{"a/net @x", "b/a/net/main.tf", broad},
		{"/net @x", "network/main.tf", broad},
		{"**/net @x", "a/b/net/main.tf", "x"},
		{"/a/**/prod/ @x", "a/prod/main.tf", "x"},
		{"/a/** @x", "a/b/main.tf", "x"},
		{"/ @x", "main.tf", broad},
		{"/net/", "net/main.tf", ""},
		{"# /net/ @x", "net/main.tf", broad},

		{"/net/ acme/sre", "net/main.tf", invalid},
		{"/net/ @x, @y", "net/main.tf", invalid},
		{"/net/ acme/sre", "dns/main.tf", broad},
		{"/envs/prod-[12]/ @x", "envs/prod-1/main.tf", invalid},
		{"/envs/prod-[12]/ @x", "dns/main.tf", broad},
		{"prod-[12]/ @x", "envs/prod-1/main.tf", invalid},
		{"!net/ @x", "dns/main.tf", invalid},
		{"/net/*** @x", "net/a/main.tf", invalid},
		{`/net\`, "net/main.tf", invalid},
		{"[Section]\n/net/ @x", "net/main.tf", "x"},
	} {
		for _, kind := range []string{forge.GitHub, forge.Gitea} {
			if kind == forge.Gitea && c.want == invalid { // it may be valid there
				continue
			}
			if got := describeOwners(kind, "CODEOWNERS", "\ufeff* @all\n"+c.line+"\n", c.file); got != c.want {
				t.Errorf("%q for %s on %s: got %q, want %q", c.line, c.file, kind, got, c.want)
			}
		}
	}
}

func TestGiteaSyntax(t *testing.T) {
	const broad, both, invalid = "all", "all and x", ":2"
	for _, c := range []struct{ line, file, want string }{
		{"db/.* @x", "db/a/main.tf", both},
		{"/db/.* x # comment\r", "db/main.tf", both},
		{"db/.* @x", "old/db/main.tf", broad},
		{"db/.*\t@x @acme/dba#comment", "db/main.tf", "all and x acme/dba"},
		{`.*\\.tf @x`, "db/main.tf", both},
		{`.*\\.tf @x`, "db/maintf", broad},
		{`my\ c\#/.+ @x`, "my c#/main.tf", both},
		{"(db|net)/main.tf @x", "net/main.tf", both},
		{"prod-[12]/.* @x", "prod-2/main.tf", both},
		{"prod-[12]/ @x", "prod-2/main.tf", both},
		{"[^/]* @x", "db/main.tf", broad},
		{"!dev/.* @x", "db/main.tf", both},
		{"!dev/.* @x", "dev/main.tf", broad},
		{"db x", "db/main.tf", both},
		{"db x", "db2/main.tf", broad},
		{"db/** x", "db/a/main.tf", both},

		{"db/(.* @x", "db/main.tf", invalid},
		{"db/(.* @x", "net/main.tf", broad},
		{"db/(.*|net/.* @x", "net/main.tf", invalid},
		{"(?!dev).* @x", "db/main.tf", invalid},
		{"db/.* @x, @y", "db/main.tf", invalid},
		{"db/.* @a/b/c", "net/main.tf", broad},
	} {
		for _, name := range []string{"CODEOWNERS", "docs/CODEOWNERS", giteaFile} {
			if got := describeOwners(forge.Gitea, name, ".* @all\n"+c.line, c.file); strings.TrimPrefix(got, name) != c.want {
				t.Errorf("%q in %s for %s: got %q, want %q", c.line, name, c.file, got, c.want)
			}
		}
	}
}

func TestSyntaxOfEachPlace(t *testing.T) {
	const mixed = "* @all\ndb/.* @dba"
	for _, c := range []struct{ kind, name, text, want string }{
		{forge.Gitea, "CODEOWNERS", mixed, "all and dba"},
		{forge.Gitea, giteaFile, mixed, "all and dba"},
		{forge.Gitea, githubFile, mixed, "all"},
		{forge.GitHub, "CODEOWNERS", mixed, "all"},
		{forge.GitHub, giteaFile, mixed, ""},
		{forge.Gitea, "CODEOWNERS", "* @all\nmain.* @x", "x"},
		{forge.Gitea, giteaFile, ".* @all\ndb/.*", giteaFile + ":2"},
		{forge.GitHub, "CODEOWNERS", strings.Repeat("#", bytesMax+1), "CODEOWNERS (over 3 MB)"},
	} {
		if got := describeOwners(c.kind, c.name, c.text, "db/main.tf"); got != c.want {
			t.Errorf("%.40q in %s on %s: got %q, want %q", c.text, c.name, c.kind, got, c.want)
		}
	}
}

func TestUnusedFilesAndLinesAreListed(t *testing.T) {
	f := Read(fstest.MapFS{"CODEOWNERS": {Data: []byte("[a\n* @all\nb/(.* @x")}, giteaFile: {}}, forge.Gitea)
	if got, want := fmt.Sprint(f.Invalid, f.Ignored), "[CODEOWNERS:1 CODEOWNERS:3] [.gitea/CODEOWNERS]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestGitLabSyntax(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"* @all\nprod/net/ @acme/cloud/sre", "@acme/cloud/sre"},
		{"* @all\n/prod/ @x", "@all"},
		{"* @all\n/live/prod @x", "@all"},
		{"* @all\n/live/** @x", "@all"},
		{"* @all\n/live/{prod,dev}/ @x", "@all"},
		{"/ @x", "@x"},
		{"/live/**/m[a-z]in.tf @x # or @y", "@x @y"},
		{"* @all\n[Network][2] @a @@maintainer\n*.tf", "@all and 2 of @a @@maintainer"},
		{"[One]\n* @a\n[Two] @c\n* @b\n[ONE]\n*.tf @d", "@d and @b"},
		{"* @all\n^[Optional]\n* @x", "@all"},
		{"^[A]\n* @x\n[a]\ndocs/ @y", "@x"},
		{"* @all\n[A]\n!*.tf\n* @x", "@all"},
		{"* @all\n*.tf sre", "CODEOWNERS:2"},
		{"* @all\n[Unclosed @x", "CODEOWNERS:2"},
		{"[A][two]\n* @x", "CODEOWNERS:1"},
	} {
		if got := describeOwners(forge.GitLab, "CODEOWNERS", c.text, "live/prod/net/main.tf"); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}
