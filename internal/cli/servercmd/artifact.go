package servercmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/problem"
)

// artifactKeys names the environment variable that holds the keys if no key file is given.
const artifactKeys = "ASSIZE_ARTIFACT_KEY"

func newArtifactCmd(g *globals) *cobra.Command {
	cmd := command.NewGroup("artifact", "Verify stored artifacts", newArtifactVerifyCmd(g))
	cmd.Long = "Verify a server's stored artifacts: state, configurations, policies and modules."
	return cmd
}

const artifactVerifyHelp = `Read and decrypt every artifact, and report any that are damaged. The command is
read-only and can run while the server does. To find missing artifacts, use
assize server verify.

Keys come from --key-file, the ASSIZE_ARTIFACT_KEY environment variable or
DIR/artifact-key. See docs/operations/artifacts.md.`

func newArtifactVerifyCmd(g *globals) *cobra.Command {
	var data, location, keyFile string
	cmd := &cobra.Command{
		Use:   "verify --data DIR | --artifacts LOCATION",
		Short: "Check every artifact for damage",
		Long:  artifactVerifyHelp,
		Example: `  assize artifact verify --data /var/lib/assize
  assize artifact verify --artifacts s3://bucket/assize --key-file artifacts.key`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case (data == "") == (location == ""):
				return problem.New(api.Invalid, "exactly one of --data and --artifacts is required").
					WithHint("assize artifact verify --data /var/lib/assize --key-file artifacts.key")
			case location == "":
				return runArtifactVerify(cmd.Context(), g, filepath.Join(data, "artifacts"), keysOf(data, keyFile))
			}
			return runArtifactVerify(cmd.Context(), g, location, keyFile)
		},
	}
	cmd.Flags().StringVar(&data, "data", "", "data `DIR` of the server, or a copy of it")
	cmd.Flags().StringVar(&location, "artifacts", "", "`LOCATION` of the artifact store: a directory, or s3://BUCKET/PREFIX?region=R&endpoint=URL")
	cmd.Flags().StringVar(&keyFile, "key-file", "", "`FILE` of keys, instead of "+artifactKeys+" and DIR/artifact-key")
	return cmd
}

// runArtifactVerify reads every artifact and reports any damage. It fails if it finds no artifacts, so that an unmounted
// directory does not look healthy (docs/operations/artifacts.md#verification).
func runArtifactVerify(ctx context.Context, g *globals, location, keyFile string) error {
	keys, err := artifactRing(ctx, keyFile)
	if err != nil {
		return err
	}
	store, err := daemon.OpenArtifacts(ctx, location, keys)
	if err != nil {
		return err
	}
	defer store.Close()
	v, err := store.Verify(ctx, func(err error) { fmt.Fprintln(g.Out, withCause(err)) })
	if err != nil {
		return err
	}
	if v.Unreferenced > 0 {
		fmt.Fprintf(g.Out, "%s unreferenced: being written, or awaiting cleanup.\n", page.Plural(v.Unreferenced, "object"))
	}
	seen := v.Artifacts + v.Damaged + v.Unread
	switch {
	case !v.Whole():
		return verificationError(v, seen)
	case seen == 0:
		return problem.New(api.NotFound, "no artifacts found in %s: nothing was verified", location).
			WithHint("use the same --data or --artifacts value as the server")
	}
	fmt.Fprintf(g.Out, "%s, %s: all intact.\n", page.Plural(seen, "artifact"), page.Plural(int(v.Bytes), "byte"))
	return nil
}

// withCause formats an artifact's error with its underlying cause.
func withCause(err error) string {
	text, cause := err.Error(), errors.Unwrap(err)
	if cause == nil || strings.Contains(text, cause.Error()) {
		return text
	}
	return text + ": " + cause.Error()
}

func verificationError(v artifact.Verified, seen int) error {
	var wrong []string
	for _, part := range []struct {
		n    int
		what string
	}{
		{v.Damaged, fmt.Sprintf("%d of %d damaged", v.Damaged, seen)},
		{v.Unread, fmt.Sprintf("%d of %d could not be read", v.Unread, seen)},
		{v.Unrecognised, page.Plural(v.Unrecognised, "object") + " unrecognised"},
	} {
		if part.n > 0 {
			wrong = append(wrong, part.what)
		}
	}
	err := problem.New(api.Internal, "artifact verification failed: %s", strings.Join(wrong, ", "))
	if v.Damaged > 0 {
		return err.WithHint("to repair a damaged artifact, see docs/operations/artifacts.md")
	}
	return err
}

// keysOf returns the path of the artifact key file, which is normally the file that the user has named. If the user names
// no file and the environment has no keys, it returns the key file in the server's data directory, if that file exists.
func keysOf(data, named string) string {
	defaultFile := filepath.Join(data, "artifact-key")
	if _, err := os.Stat(defaultFile); err != nil || named != "" || os.Getenv(artifactKeys) != "" {
		return named
	}
	return defaultFile
}

// artifactRing loads the artifact encryption keys from file, or from the environment if file is "".
func artifactRing(ctx context.Context, file string) (*artifact.Ring, error) {
	if file != "" {
		return daemon.ReadKeys(ctx, file)
	}
	text := os.Getenv(artifactKeys)
	if text == "" {
		return nil, problem.New(api.Invalid, "no artifact key found").
			WithHint("use --key-file, or set %s", artifactKeys)
	}
	keys, err := daemon.ParseKeys(ctx, text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", artifactKeys, err)
	}
	return keys, nil
}
