package bitbucket

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/assize-iac/assize/internal/forge/markup"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// Bitbucket shows HTML as text. So the HTML comments that start a comment are stored as link definitions, which it hides.
const (
	htmlFormat       = "<!-- %s -->\n"
	definitionFormat = "[//]: <> (%s)\n"
	signaturePrefix  = "assize:signed "
)

var (
	htmlLine       = lazy.Regexp(`^<!-- ([^()\n]*) -->\n`)
	definitionLine = lazy.Regexp(`^\[//\]: <> \(([^()\n]*)\)\r?\n`)
)

// A signer proves that the hidden lines of a comment were written with a token, for one pull request. It signs no
// visible text, which Bitbucket may reformat.
type signer struct{ token, repository string }

func (s signer) sign(number int, hidden []string) string {
	mac := hmac.New(sha256.New, []byte(s.token))
	fmt.Fprintf(mac, "%q %d %q", s.repository, number, hidden)
	return fmt.Sprintf("%s%x", signaturePrefix, mac.Sum(nil))
}

// encode returns the text to store for a comment in GitHub's Markdown.
func (s signer) encode(number int, body string) string {
	hidden, visible := cutHidden(body, htmlLine().FindStringSubmatch)
	hidden = append(hidden, s.sign(number, hidden))
	return formatHidden(definitionFormat, hidden) + "\n" + markup.WithoutHTML(markup.WithoutAlerts(visible))
}

// decode restores the hidden lines of a comment that the signer has encoded. It returns any other comment unchanged.
func (s signer) decode(number int, stored string) (body string, signed bool) {
	hidden, visible := cutHidden(stored, definitionLine().FindStringSubmatch)
	last := len(hidden) - 1
	if last < 0 || !hmac.Equal([]byte(hidden[last]), []byte(s.sign(number, hidden[:last]))) {
		return stored, false
	}
	// Keep the empty line after the signature, so that no unsigned line can pass for a hidden one.
	return formatHidden(htmlFormat, hidden[:last]) + "\n" + strings.TrimPrefix(visible, "\n"), true
}

// cutHidden splits a text into the contents of the first lines that match, and the rest.
func cutHidden(text string, match func(string) []string) (hidden []string, rest string) {
	for m := match(text); m != nil; m = match(text) {
		hidden = append(hidden, m[1])
		text = text[len(m[0]):]
	}
	return hidden, text
}

func formatHidden(format string, hidden []string) string {
	var lines strings.Builder
	for _, content := range hidden {
		fmt.Fprintf(&lines, format, content)
	}
	return lines.String()
}
