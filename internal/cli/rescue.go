package cli

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/ci"
)

// encodedWidth keeps the lines of an encrypted state below the limits of CI logs.
const encodedWidth = 1000

// stateRescuer returns the [runner.Stack.Rescue] of a job. It prints the state as the tool would, because a file
// could vanish with a container. It bypasses the job's streams, which mask the text and copy it into reports.
// key encrypts the state, unless it is "". pause keeps other output off the terminal.
func (g *globals) stateRescuer(j *checkout.Job, key string, pause func() (resume func())) func([]byte) string {
	return func(state []byte) string {
		if g.exchange != nil { // an AI assistant reads the output, and is to see no secret if that can be avoided
			if file, err := saveInHome(state); err == nil {
				return "save " + file
			}
		}

		defer pause()()
		if key != "" {
			if encrypted, err := ci.EncryptState(state, key); err == nil {
				fmt.Fprintf(g.Err, "\nThe unsaved state of %s, encrypted with %s:\n", j.Key, ci.KeyVariable)
				for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(encrypted)), encodedWidth) {
					fmt.Fprintf(g.Err, "%s\n", line)
				}
				return "decrypt the state that is printed above"
			}
		}
		fmt.Fprintf(g.Err, "\nThe unsaved state of %s, with its secrets:\n%s\n\n", j.Key, state)
		return "save the state that is printed above"
	}
}

// saveInHome writes a state to a new file in the home directory that only the user can read.
func saveInHome(state []byte) (name string, err error) {
	home, err := os.UserHomeDir()
	if err != nil {
		return "", err
	}
	file, err := os.CreateTemp(home, "errored.*.tfstate")
	if err != nil {
		return "", err
	}
	_, err = file.Write(state)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		_ = os.Remove(file.Name())
	}
	return file.Name(), err
}
