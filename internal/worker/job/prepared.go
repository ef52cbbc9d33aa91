package job

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// preparedDeletions is the entry of [run.FilePrepared] that lists the files which the hook removed.
const preparedDeletions = ".assize-deleted.json"

// savePrepared uploads the pre-plan hook's file changes, so that checks see the code that is planned,
// as they do in a checkout.
func (ph *planPhase) savePrepared(before map[string]fileVersion) error {
	after, err := ph.listTree()
	if err != nil {
		return err
	}
	var written, deleted []string
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if before[name] != after[name] && name != preparedDeletions {
			written = append(written, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if now, exists := after[name]; !exists || now.mode.IsDir() != before[name].mode.IsDir() {
			deleted = append(deleted, name)
		}
	}
	if len(written)+len(deleted) == 0 {
		return nil
	}
	list, _ := json.Marshal(deleted) // strings always encode
	if err := ph.tree.RemoveAll(preparedDeletions); err != nil {
		return err
	}
	if err := ph.tree.WriteFile(preparedDeletions, list, 0o600); err != nil {
		return err
	}
	err = ph.uploadArchive(run.FilePrepared, ph.tree, append(written, preparedDeletions))
	return errors.Join(err, ph.tree.Remove(preparedDeletions))
}

// restorePrepared repeats the pre-plan hook's file changes in a check's tree, and returns the files whose content changed.
func restorePrepared(tree *os.Root, prepared []byte, spec checkspec.Spec, inputs attempt.Inputs, ignores *ignoreFilter) (changed []string, err error) {
	before := map[string][]byte{}
	err = archive.Unpack(bytes.NewReader(prepared), tree, func(name string) bool {
		if name != preparedDeletions {
			before[name], _ = readFile(tree, name) // ignore the error, because most files that the hook wrote do not exist yet
		}
		return name == preparedDeletions
	})
	if err == nil {
		err = repeatPreparedDeletions(tree)
	}
	if err == nil {
		err = archive.Unpack(bytes.NewReader(prepared), tree, func(name string) bool { return name != preparedDeletions })
	}
	if err != nil {
		return nil, fmt.Errorf("cannot restore the files that the pre-plan hook wrote: %w", err)
	}
	owns, written := spec.Owner(), map[string][]byte{}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		text, err := readFile(tree, name)
		// Skip unchanged files, and entries that cannot be read, which includes directories.
		if err != nil || before[name] != nil && bytes.Equal(text, before[name]) {
			continue
		}
		isOwn := func(f policy.File) bool { return f.Name == name && bytes.Equal(f.Data, text) }
		if owns(name) && !slices.ContainsFunc(spec.Files, isOwn) {
			return nil, problem.New(api.Invalid, "the pre-plan hook wrote %.200q, which the check takes from the default branch", name).
				WithHint("commit the file or create it in the check's command; to scan it, list it in the check's scans")
		}
		changed, written[name] = append(changed, name), text
	}
	// No pull request has changed any file, so none can have made the pre-plan hook write ignore comments for scanners.
	if len(inputs.Changed) == 0 && !inputs.Ignores.Unknown {
		return changed, nil
	}
	maps.DeleteFunc(before, func(name string, _ []byte) bool { return written[name] == nil })
	added := check.FindNewIgnores(before, written)
	for name := range written {
		if err := ignores.disable(tree, name, added); err != nil {
			return nil, err
		}
	}
	return changed, nil
}

func repeatPreparedDeletions(tree *os.Root) error {
	list, err := readFile(tree, preparedDeletions)
	if err != nil {
		return err
	}
	var names []string
	if err := json.Unmarshal(list, &names); err != nil {
		return err
	}
	// Delete in reverse order, so that files are removed before their directory.
	for _, name := range slices.Backward(append(names, preparedDeletions)) {
		if err := tree.RemoveAll(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
