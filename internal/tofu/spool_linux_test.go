package tofu

import (
	"bytes"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestSpoolNeedsNoDiskAndLittleMemory(t *testing.T) {
	var shown bytes.Buffer
	p := newSpool()
	c, err := p.redirectCall(filepath.Join(t.TempDir(), "absent"), call{out: &shown})
	if err != nil {
		t.Fatal(err)
	}
	text := bytes.Repeat([]byte("12345678"), forwardedKept/4)
	if _, err := c.out.Write(text); err != nil {
		t.Fatal(err)
	}
	p.forwardPending()

	var info unix.Stat_t
	if err := unix.Fstat(int(p.parts[0].file.Fd()), &info); err != nil || info.Blocks*512 >= int64(len(text)) {
		t.Errorf("the spool holds %d of %d bytes: %v", info.Blocks*512, len(text), err)
	}
	go p.forwardUntilClosed()
	if p.close(); !bytes.Equal(shown.Bytes(), text) {
		t.Errorf("%d of %d bytes were shown", shown.Len(), len(text))
	}
}
