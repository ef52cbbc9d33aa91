package diagnostic

import (
	"slices"
	"testing"
)

func TestNoteInit(t *testing.T) {
	var r Recorder
	r.NoteInit("- Installed hashicorp/aws v5.37.0 (signed, key ID \x1b[1m0C0AF313E5FD9F80\x1b[0m)\n" +
		"- Installed hashicorp/null v3.2.2 (signed by HashiCorp)\n" +
		"- Installed example.test/acme/own v1.0.0 (self-signed, key ID 1)\n" +
		"- Installed acme/keyless v6.0.0. Signature validation was skipped due to the registry not containing GPG keys for this provider\n" +
		"- Installed acme/mirrored v1.0.0 (unauthenticated)\n" +
		"- Installed acme/listed v1.0.0 (verified checksum)\n" +
		"- Using previously-installed acme/stored v1.0.0\n")
	if want := []string{"hashicorp/aws", "hashicorp/null", "example.test/acme/own"}; !slices.Equal(r.Signed, want) {
		t.Errorf("got %q", r.Signed)
	}
}
