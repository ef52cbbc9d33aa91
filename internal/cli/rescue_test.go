package cli

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"os"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/mcp"
)

const unsavedState = `{"version":4,"lineage":"a","outputs":{"password":{"value":"canary"}}}`

func rescueState(exchange *mcp.Exchange, key string) (printed, step string) {
	var stderr strings.Builder
	g := &globals{Globals: &Globals{Err: &stderr}, exchange: exchange}
	step = g.stateRescuer(&checkout.Job{}, key, func() func() { return func() {} })([]byte(unsavedState))
	return stderr.String(), step
}

func TestPipelinePrintsAnEncryptedState(t *testing.T) {
	const key = "the key of the plans"
	printed, _ := rescueState(nil, key)
	_, encoded, _ := strings.Cut(printed, ":\n")
	identity, err := age.NewScryptIdentity(key)
	if err != nil {
		t.Fatal(err)
	}
	compressed, err := age.Decrypt(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)), identity)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := gzip.NewReader(compressed)
	if err != nil {
		t.Fatal(err)
	}
	if state, err := io.ReadAll(plain); err != nil || string(state) != unsavedState {
		t.Errorf("got %q, %v", state, err)
	}
}

func TestAssistantGetsAStateOnlyAsALastResort(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	printed, step := rescueState(&mcp.Exchange{}, "")
	if state, err := os.ReadFile(strings.TrimPrefix(step, "save ")); printed != "" || !bytes.Equal(state, []byte(unsavedState)) {
		t.Errorf("printed %q and saved %q: %v", printed, state, err)
	}

	if err := os.RemoveAll(home); err != nil {
		t.Fatal(err)
	}
	if printed, _ := rescueState(&mcp.Exchange{}, ""); !strings.Contains(printed, unsavedState) {
		t.Errorf("without a home directory, the output is %q", printed)
	}
}
