package runner

import (
	"io/fs"
	"testing"
)

// A state that passes for one without secrets would let an apply's errors be published unmasked.
func TestDecodeState(t *testing.T) {
	const plain = `{"version":4,"serial":1,"lineage":"a","resources":[]}`
	if decodeState([]byte(plain), nil) == nil {
		t.Error("a plain state was not decoded")
	}
	if decodeState([]byte(plain), fs.ErrPermission) != nil {
		t.Error("a state was decoded after a read error")
	}
	for name, text := range map[string]string{
		"empty":     "",
		"truncated": plain[:30],
		"encrypted": `{"serial":1,"lineage":"a","meta":{},"encrypted_data":"AAAA","encryption_version":"v0"}`,
	} {
		if decodeState([]byte(text), nil) != nil {
			t.Errorf("the %s state was decoded", name)
		}
	}
}
