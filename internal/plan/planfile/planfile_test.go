package planfile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestReadStream(t *testing.T) {
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	const limit, inMemory = 30, 10
	for size := range limit + 5 {
		want := []byte(strings.Repeat("0123456789", 4)[:size])
		got, err := readLimited("plan", iotest.OneByteReader(bytes.NewReader(want)), limit, inMemory)
		if size > limit && problem.Code(err) != api.TooLarge || size <= limit && (err != nil || !bytes.Equal(got, want)) {
			t.Errorf("%d bytes: got %q, %v", size, got, err)
		}
	}
	broken := io.MultiReader(strings.NewReader("more than ten bytes"), iotest.ErrReader(io.ErrClosedPipe))
	if _, err := readLimited("plan", broken, limit, inMemory); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("a broken stream: got %v", err)
	}
	if left, _ := os.ReadDir(temporary); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestOversizedFileIsNotRead(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "disk.img"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Truncate(SizeMax + 1); err != nil {
		t.Fatal(err)
	}
	_, err = Read("disk.img", f)
	if err == nil || err.Error() != "disk.img is larger than 1 GiB, the size limit for plans" {
		t.Errorf("got %v", err)
	}
	if offset, _ := f.Seek(0, io.SeekCurrent); offset != 0 {
		t.Errorf("read %d bytes", offset)
	}
}
