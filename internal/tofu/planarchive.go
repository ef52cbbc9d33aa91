package tofu

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// The entries of a plan file, which is a zip archive in a private format of the tools. The tools ignore the
// entries that Assize adds.
const (
	planEntry  = "tfplan"
	stateEntry = "tfstate"
	// previousStateEntry holds the state as it was before the plan refreshed any object.
	previousStateEntry = "tfstate-prev"
	// schemasEntry holds the schemas of only the types that the plan used. If the entry is missing, OpenTofu asks
	// the providers.
	schemasEntry = "tfschemas"

	noteEntry = "assize-note"
	// plannedStateEntry is the entry of a plan file that keeps the state as the tool wrote it, if Assize has edited the
	// state in the plan.
	plannedStateEntry = "assize-planned-state"
)

// findUnknownFormat describes the first part of a plan file whose format Assize has not been tested with. It
// returns "" if there is none.
func findUnknownFormat(entries map[string][]byte) string {
	known := []string{planEntry, stateEntry, schemasEntry, previousStateEntry, tfconfig.LockFileName}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		if !slices.Contains(known, name) && !strings.HasPrefix(name, "tfconfig/") {
			return fmt.Sprintf("the entry %.100q", name)
		}
	}

	const versionField, testedVersion = 1, "\x03"
	if version, _ := providerrpc.Lookup(entries[planEntry], versionField); string(version) != testedVersion || entries[stateEntry] == nil {
		return "another format than version 3"
	}
	return ""
}

func readArchive(file string) (map[string][]byte, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer archive.Close()

	entries := map[string][]byte{}
	for _, f := range archive.File {
		entry, err := f.Open()
		if err != nil {
			return nil, err
		}
		entries[f.Name], err = io.ReadAll(entry)
		if err := errors.Join(err, entry.Close()); err != nil {
			return nil, err
		}
	}
	return entries, nil
}

func writeArchive(file string, entries map[string][]byte) error {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		entry, _ := archive.Create(name) // writing to a buffer cannot fail
		_, _ = entry.Write(entries[name])
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return os.WriteFile(file, out.Bytes(), 0o600)
}

// ReadNote returns the caller's own data that [Session.Unstage] has stored in a plan file, or nil.
func ReadNote(file string) ([]byte, error) { return readOwnEntry(file, noteEntry) }

// ReadPreviousState returns the state that a plan started from, or nil if the file does not show it.
func ReadPreviousState(file string) ([]byte, error) { return readOwnEntry(file, previousStateEntry) }

func readOwnEntry(file, name string) ([]byte, error) {
	archive, err := zip.OpenReader(file)
	if errors.Is(err, zip.ErrFormat) { // the plan is encrypted, or is a reference to a remote run
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer archive.Close()
	data, err := fs.ReadFile(archive, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// showPlan renders a plan file with the state that the tool planned against, even if Assize has edited that state.
// The objects that a move has put back into the state can have an older schema, which the show command refuses.
func (s Session) showPlan(ctx context.Context, file string, flags ...string) ([]byte, error) {
	// Ignore the error, because the tool's show command reports an unreadable plan file.
	if planned, _ := readOwnEntry(file, plannedStateEntry); planned != nil {
		entries, err := readArchive(file)
		if err != nil {
			return nil, err
		}
		dir, err := os.MkdirTemp(filepath.Dir(file), ".show")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)

		file, entries[stateEntry] = filepath.Join(dir, "plan.tfplan"), planned
		if err := writeArchive(file, entries); err != nil {
			return nil, err
		}
	}
	return s.runCaptured(ctx, "show", append(flags, file)...)
}
