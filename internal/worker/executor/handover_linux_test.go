package executor

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

func TestTakeProvider(t *testing.T) {
	const executable = "terraform-provider-a"
	sandboxes := t.TempDir()
	work := filepath.Join(sandboxes, "att_1", "work")
	l := &Local{Sandboxes: sandbox.New(sandbox.Options{Dir: sandboxes}), Dir: t.TempDir(), Mirror: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	for _, dir := range []string{work + "/good", work + "/linked", work + "/fifo", l.Mirror + "/good"} {
		testkit.Must(t, os.MkdirAll(dir, 0o755))
	}
	mirrored := filepath.Join(l.Mirror, "good", executable)
	testkit.Must(t, errors.Join(os.WriteFile(mirrored, []byte("a"), 0o755), os.WriteFile(filepath.Join(work, "good", executable), []byte("a"), 0o600),
		os.Symlink(mirrored, filepath.Join(work, "linked", executable)), syscall.Mkfifo(filepath.Join(work, "fifo", executable), 0o600)))
	digest, err := archive.HashProvider(filepath.Dir(mirrored))
	testkit.Must(t, err)
	outside, err := filepath.Rel(l.Mirror, filepath.Join(work, "good"))
	testkit.Must(t, err)

	for name, tc := range map[string]struct {
		digest string
		from   attempt.ProviderPlace
		taken  bool
	}{
		"downloaded":          {digest, attempt.ProviderPlace{Work: "good"}, true},
		"mirrored":            {digest, attempt.ProviderPlace{Mirror: "good"}, true},
		"another digest":      {strings.Repeat("0", 64), attempt.ProviderPlace{Work: "good"}, false},
		"a link to the host":  {digest, attempt.ProviderPlace{Work: "linked"}, false},
		"a FIFO":              {digest, attempt.ProviderPlace{Work: "fifo"}, false},
		"a FIFO as directory": {digest, attempt.ProviderPlace{Work: "fifo/" + executable}, false},
		"outside the mirror":  {digest, attempt.ProviderPlace{Mirror: outside}, false},
		"no place":            {digest, attempt.ProviderPlace{}, false},
	} {
		organisation := name // so that each case starts with an empty cache
		testkit.Must(t, os.MkdirAll(l.organisationCache(organisation), 0o755))
		errTake := l.TakeProvider("att_1", organisation, tc.digest, tc.from)
		var packed bytes.Buffer
		errPack := l.PackProvider(t.Context(), &packed, organisation, tc.digest)
		if tc.taken {
			testkit.Must(t, errors.Join(errTake, errPack, archive.VerifyProvider(&packed, digest)))
		} else if errTake == nil || !errors.Is(errPack, fs.ErrNotExist) {
			t.Errorf("%s: got %v and then %v, want a refusal and an empty cache", name, errTake, errPack)
		}
	}

	testkit.Must(t, l.TakeProvider("att_1", "mirrored", digest, attempt.ProviderPlace{}))
	if l.TakeProvider("att_2", "mirrored", digest, attempt.ProviderPlace{}) == nil {
		t.Error("an attempt on another machine relies on this machine's cache")
	}
	cached := filepath.Join(l.organisationCache("mirrored"), digest, executable)
	testkit.Must(t, errors.Join(os.Chmod(cached, 0o755), os.WriteFile(cached, []byte("changed"), 0o755)))
	if l.PackProvider(t.Context(), io.Discard, "mirrored", digest) == nil {
		t.Error("a changed package was packed")
	}
}
