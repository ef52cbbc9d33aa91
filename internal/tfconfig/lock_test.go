package tfconfig

import (
	"fmt"
	"strings"
	"testing"
)

const lockedBlock = `provider "r.test/a/b" {
  version     = "1.2.3"
  constraints = "~> 1.2"
  hashes = [
    # "h1:old",
    "h1:x",
    "zh:y",
  ]
}`

func TestParseLock(t *testing.T) {
	const locked = "r.test/a/b 1.2.3 [h1:x zh:y];"
	for _, tc := range []struct {
		name, text, want string
		partial, invalid bool
	}{
		{name: "empty"},
		{name: "as the tools write it", text: "# header\n\n" + lockedBlock + "\n", want: locked},
		{name: "CRLF line ends and a byte-order mark", text: "\ufeff" + strings.ReplaceAll(lockedBlock+"\n", "\n", "\r\n"), want: locked},
		{name: "a block on one line", text: lockedBlock + "\n" + `provider "a" { version = "1" }`, want: locked + "a 1 [];"},
		{name: "a block in a comment", text: "/*\n" + lockedBlock + "\n*/"},
		{name: "no version", text: `provider "a" {}`, want: "a  [];"},
		{name: "a computed version", text: `provider "a" { version = var.v }`, want: "a  [];", partial: true},
		{name: "a computed checksum", text: `provider "a" { hashes = ["h1:x", upper("y")] }`, want: "a  [h1:x];", partial: true},
		{name: "checksums that are no list", text: `provider "a" { hashes = "h1:x" }`, want: "a  [];", partial: true},
		{name: "an unknown argument", text: `provider "a" { other = "x" }`, want: "a  [];", partial: true},
		{name: "a nested block", text: "provider \"a\" {\nother {}\n}", want: "a  [];", partial: true},
		{name: "an unknown block", text: "module \"a\" {}\n" + lockedBlock, want: locked, partial: true},
		{name: "no address", text: "provider {}", partial: true},
		{name: "a top-level argument", text: "x = 1", partial: true},
		{name: "a merge conflict", text: lockedBlock + "\n<<<<<<< HEAD\n", want: locked, invalid: true},
		{name: "nested too deeply", text: "x = " + strings.Repeat("[", nestingMax+1), invalid: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			lock, err := ParseLock([]byte(tc.text))
			var got string
			for _, p := range lock.Providers {
				got += fmt.Sprintf("%s %s %v;", p.Address, p.Version, p.Hashes)
				if !strings.HasPrefix(p.Text, `provider "`+p.Address) || !strings.HasSuffix(p.Text, "}") {
					t.Errorf("the text of %s is %q", p.Address, p.Text)
				}
			}
			if got != tc.want || lock.Partial != tc.partial || (err != nil) != tc.invalid {
				t.Errorf("got %q, partial %t, error %v", got, lock.Partial, err)
			}
		})
	}
}

func TestSetChecksums(t *testing.T) {
	const (
		start  = "provider \"a\" {\n  version = \"1\"\n"
		hashes = "  hashes = [\n    \"h1:new\",\n    \"zh:new\",\n  ]\n"
	)
	for _, tc := range []struct{ name, text, want string }{
		{"replaces the checksums", start + "  hashes = [\"h1:old\"]\n}\n", start + hashes + "}\n"},
		{"adds checksums", lockedBlock + "\n" + start + "}\n", lockedBlock + "\n" + start + hashes + "}\n"},
		{"another provider", lockedBlock, lockedBlock},
		{"a block on one line", `provider "a" { version = "1" }`, `provider "a" { version = "1" }`},
		{"an invalid file", start, start},
	} {
		if got := SetChecksums([]byte(tc.text), "a", []string{"h1:new", "zh:new"}); string(got) != tc.want {
			t.Errorf("%s: got\n%s", tc.name, got)
		}
	}
}
