// Package toolchain pins OpenTofu and Terraform binaries by digest and installs them
// from PATH, the official releases or a mirror.
package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// ErrUnavailable is wrapped by download errors that a retry may fix.
var ErrUnavailable = errors.New("release download failed")

// A Pin identifies one exact OpenTofu or Terraform binary.
type Pin struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Digest  string `json:"digest"`            // the binary's digest, as sha256:HEX
	Archive string `json:"archive,omitempty"` // the digest of the release's zip; empty for a tool from PATH
}

// Options configures a Store.
type Options struct {
	Dir    string // holds the installed binaries
	Mirror string // base URL that replaces the official release hosts
	Path   string // directories to search; empty means $PATH

	// Keyring makes signatures mandatory on the mirror. Its keys are trusted for the mirror's releases, in
	// addition to the vendors' keys. See [ReadKeyring].
	Keyring string

	Downloading func(release string) // called before a release is downloaded; may be nil
	Warn        func(string)         // receives warnings; may be nil
}

// A Store resolves and installs pins. Goroutines and processes may share its directory.
type Store struct {
	opts    Options
	locks   sync.Map // by tool name, a chan struct{} that serves as the tool's lock
	files   sync.Map // by path, a knownFile with the binary's cached pin
	indexes sync.Map // by tool name, the index of the tool's published releases
	digests tofu.Digests
}

// New returns a Store. It does no I/O.
func New(opts Options) *Store {
	opts.Path = cmp.Or(opts.Path, os.Getenv("PATH"))
	if opts.Warn == nil {
		opts.Warn = func(string) {}
	}
	return &Store{opts: opts}
}

var validDigest = lazy.Regexp(`^sha256:[0-9a-f]{64}$`)

func checkName(name string) error {
	if name != "tofu" && name != "terraform" {
		return fmt.Errorf("invalid tool %q: must be tofu or terraform", name)
	}
	return nil
}

// Resolve pins and installs a tool by its name and version alone. An empty name tries
// tofu, then terraform; "" and "latest" match any version.
func (s *Store) Resolve(ctx context.Context, name, version string) (Pin, error) {
	choice, err := selection.Select(selection.Input{Tool: selection.Claim{Value: name}, Version: selection.Claim{Value: version, Source: "the stack's settings"}})
	if err != nil {
		return Pin{}, err
	}
	return s.ResolveChoice(ctx, choice)
}

// ResolveRun pins and installs the tool of a remote run. choice is nil if the server is too old to send one;
// the name and version in tool then decide.
func (s *Store) ResolveRun(ctx context.Context, tool Pin, choice *selection.Choice) (Pin, error) {
	if choice == nil {
		return s.Resolve(ctx, tool.Name, tool.Version)
	}
	return s.ResolveChoice(ctx, *choice)
}

// ResolveChoice pins and installs a tool. A match on PATH wins over the newest matching release.
func (s *Store) ResolveChoice(ctx context.Context, choice selection.Choice) (Pin, error) {
	if len(choice.Candidates) == 0 {
		return Pin{}, errors.New(cmp.Or(choice.Refusal, "no tool is selected"))
	}
	var pins []Pin
	var programs []selection.Program
	var found []string
	for _, candidate := range choice.Candidates {
		if err := checkName(candidate.Tool); err != nil {
			return Pin{}, err
		}
		pin, err := s.fromPath(ctx, candidate.Tool)
		switch {
		case errors.Is(err, errNotFound):
		case err != nil && len(pins) == 0 && len(candidate.Requirements) == 0:
			// The tool on PATH is unusable. Return the error instead of downloading a release, because without a
			// version requirement, choosing the newest release would be a guess.
			return Pin{}, err
		case err != nil:
			found = append(found, err.Error())
		case len(pins) == 0 && len(candidate.Requirements) == 0 && choice.StateVersion == "":
			return pin, nil
		default:
			pins, programs = append(pins, pin), append(programs, selection.Program{Tool: pin.Name, Version: pin.Version})
			found = append(found, pin.Name+" "+pin.Version)
		}
	}
	choice = choice.Narrow(programs)
	if i := choice.Pick(programs); i >= 0 {
		if preferred, ok := choice.Preferred(programs[i]); ok {
			if pin, err := s.fromRelease(ctx, preferred); err == nil {
				return pin, nil
			}
		}
		return pins[i], nil
	}
	var err error
	for _, candidate := range choice.Candidates {
		var pin Pin
		if pin, err = s.fromRelease(ctx, candidate); err == nil {
			return pin, nil
		} else if !errors.Is(err, errNotFound) {
			break
		}
	}
	first, why := choice.Candidates[0], ""
	if reason := choice.Explain(first.Tool); reason != "" {
		why = " (" + reason + ")"
	}
	return Pin{}, fmt.Errorf("cannot install %s version %q%s: %w; select another version or install it on the executor's PATH (found there: %s)",
		cmp.Or(choice.Tool(), "tofu or terraform"), first.Wanted(), why, err, cmp.Or(strings.Join(found, ", "), "none"))
}

// Install returns the path of a read-only binary with the pin's digest. It restores a
// missing or damaged copy from PATH or the release.
func (s *Store) Install(ctx context.Context, pin Pin) (string, error) {
	if !pin.isValid() {
		return "", fmt.Errorf("invalid toolchain pin %q", pin)
	}
	if s.isInstalled(pin) {
		return s.binaryPath(pin), nil
	}
	got, err := s.fromPath(ctx, pin.Name)
	if err != nil || got.Digest != pin.Digest {
		got, err = s.installRelease(ctx, pin.Name, pin.Version)
	}
	if err == nil && got.Digest != pin.Digest {
		err = fmt.Errorf("the release has digest %s", got.Digest)
	}
	if err != nil {
		return "", fmt.Errorf("cannot install %s %s with digest %s: %w; put that binary on the executor's PATH or start a new run",
			pin.Name, pin.Version, pin.Digest, err)
	}
	return s.binaryPath(pin), nil
}

// Stamp returns the [tofu.Tool.Stamp] of an installed binary.
func (s *Store) Stamp(path string) string { return tofu.Tool{Path: path, Digests: &s.digests}.Stamp() }

func (p Pin) isValid() bool {
	return (checkName(p.Name) == nil || p.Name == terragruntName) && selection.IsExact(p.Version) && validDigest().MatchString(p.Digest)
}

// lockTool keeps concurrent runs from copying the same tool.
func (s *Store) lockTool(ctx context.Context, key string) (unlock func(), err error) {
	value, _ := s.locks.LoadOrStore(key, make(chan struct{}, 1))
	slot := value.(chan struct{})
	select {
	case slot <- struct{}{}:
		return func() { <-slot }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// A knownFile caches the pin of a file until the file changes.
type knownFile struct {
	info fs.FileInfo
	pin  Pin
}

func (s *Store) cachedPin(path string, info fs.FileInfo) (Pin, bool) {
	value, _ := s.files.Load(path)
	known, ok := value.(knownFile)
	return known.pin, ok && os.SameFile(info, known.info) && info.Size() == known.info.Size() && info.ModTime().Equal(known.info.ModTime())
}
