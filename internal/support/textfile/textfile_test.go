package textfile

import "testing"

func TestToUTF8(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"caf\xe9":                  "caf\xe9",
		"\ufeffa":                  "a",
		"\xff\xfe":                 "",
		"\xff\xfea\x00":            "a",
		"\xfe\xff\xd8\x3d\xde\x00": "\U0001f600",
		"\xfe\xff\xff\xfd":         "\ufffd",
	} {
		if got, err := ToUTF8([]byte(src)); err != nil || string(got) != want {
			t.Errorf("%q: got %q, %v, want %q", src, got, err, want)
		}
	}
	for _, src := range []string{"\xff\xfea", "\xfe\xff\xd8\x3d\x00a", "\xfe\xff\xde\x00"} {
		if got, err := ToUTF8([]byte(src)); err == nil {
			t.Errorf("%q is read as %q", src, got)
		}
	}
}
