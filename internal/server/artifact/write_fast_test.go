package artifact

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// These variables turn the test binary into a writer that runs until it is killed, a writer with a
// file size limit, or an S3 server.
const (
	server  = "SERVE_S3"
	writer  = "WRITE_ARTIFACTS_TO"
	limited = "WRITE_LIMITED_TO"
)

var writerKey = keyPrefix + strings.Repeat("A", 43)

func TestMain(m *testing.M) {
	if dir := os.Getenv(writer); dir != "" {
		writeUntilKilled(dir)
	}
	if dir := os.Getenv(limited); dir != "" {
		fmt.Println(writeLimited(dir))
		return
	}
	if os.Getenv(server) != "" {
		serveS3()
	}
	os.Exit(m.Run())
}

// writeUntilKilled prints the name of each acknowledged artifact.
func writeUntilKilled(dir string) {
	keys, err := ParseRing(writerKey)
	if err != nil {
		panic(err)
	}
	s, err := CreateTree(dir, keys)
	if err != nil {
		panic(err)
	}
	for i := 0; ; i++ {
		data := strings.Repeat(fmt.Sprint(os.Getpid(), " ", i, "\n"), 1+i%7*30_000)
		name, _, err := s.Add(context.Background(), "state", "stk_1", strings.NewReader(data))
		if err != nil {
			panic(err)
		}
		fmt.Println(name.Digest)
	}
}

// writeLimited prints the result of a write that exceeds the available space.
func writeLimited(dir string) string {
	signal.Ignore(syscall.SIGXFSZ)
	err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 3 << 19, Max: 3 << 19})
	if err != nil {
		return err.Error()
	}
	keys, err := ParseRing(writerKey)
	if err != nil {
		return err.Error()
	}
	s, err := OpenTree(dir, keys)
	if err != nil {
		return err.Error()
	}
	big := string(testContent(3 << 20))
	_, err = s.Put(context.Background(), stateName(big), strings.NewReader(big))
	return fmt.Sprintf("%s, file too large: %t, told where: %t", problem.Code(err), errors.Is(err, syscall.EFBIG), strings.Contains(err.Error(), dir))
}

func serveS3() {
	memory := s3mem.New()
	if err := memory.CreateBucket("assize"); err != nil {
		panic(err)
	}
	fmt.Println(httptest.NewServer(gofakes3.New(memory).Server()).URL)
	select {}
}

// TestTreeGone checks that a vanished tree, as after an unmount, is not silently recreated. New
// artifacts would be hidden once the disk is back.
func TestTreeGone(t *testing.T) {
	t.Parallel()
	dir := t.TempDir() + "/artifacts"
	keys, err := ParseRing(writerKey)
	if err != nil {
		t.Fatal(err)
	}
	s, err := CreateTree(dir, keys)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	keep := func() error {
		_, _, err := s.Add(t.Context(), "state", "stk_1", strings.NewReader("kept"))
		return err
	}
	if err := keep(); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(dir, dir+"-unmounted"); err != nil {
		t.Fatal(err)
	}
	if err := keep(); problem.Code(err) != api.Unavailable {
		t.Errorf("without its directory: %v", err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := keep(); problem.Code(err) != api.Unavailable {
		t.Errorf("in another directory: %v", err)
	}
	if err := os.Remove(dir); err != nil {
		t.Errorf("something was kept in another directory: %v", err)
	}
	if err := os.Rename(dir+"-unmounted", dir); err != nil {
		t.Fatal(err)
	}
	if err := keep(); err != nil {
		t.Errorf("once it is back: %v", err)
	}
}
