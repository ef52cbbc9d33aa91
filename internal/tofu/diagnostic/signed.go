package diagnostic

import (
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// signedProvider matches the line with which both tools report a verified signature. Nothing else records it.
var signedProvider = lazy.Regexp(`(?m)^- Installed (\S+) v\S+ \((?:signed|self-signed)\b`)

// NoteInit records from the output of a successful init which providers had a signed checksum.
func (r *Recorder) NoteInit(output string) {
	for _, match := range signedProvider().FindAllStringSubmatch(ansi.Strip(output), -1) {
		r.Signed = append(r.Signed, match[1])
	}
}
