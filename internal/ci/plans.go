package ci

import (
	"archive/tar"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"

	"filippo.io/age"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/symlink"
)

// PlansName is the name of the [PlanFile] in a job's output directory.
const PlansName = "plans.age"

const (
	plansFormat = 2
	plansMax    = 2 << 30 // bytes before compression
	keyMin      = 32
)

// A Manifest describes the plans in a [PlanFile].
type Manifest struct {
	Format  int                    `json:"format"`
	Branch  string                 `json:"branch"`
	Dir     string                 `json:"dir"`
	Seen    rollout.PipelineRecord `json:"seen"`
	Rollout v1.Rollout             `json:"rollout"`

	Work      rollout.PipelineWork `json:"work"`
	Selection string               `json:"selection"`          // the plan job's stack selection; see [Job]
	Named     []stack.Key          `json:"named"`              // the stacks that a manual run names
	Accepted  []string             `json:"accepted,omitempty"` // the codes that a manual run accepts

	// Withheld holds the secret values that the plans contain (see [SecretSearch]). The apply job must mask them, and
	// may lack the variables that they came from.
	Withheld []string `json:"withheld,omitempty"`
	Left     []string `json:"left,omitempty"` // describes each deleted stack that has or may have resources

	Approval ManualApproval `json:"approval,omitzero"`
	Audience Audience       `json:"audience,omitzero"`

	// StackApproval is Approval for the stacks with apply.require_approvals. Its code stays valid once the others are applied.
	StackApproval ManualApproval `json:"stack_approval,omitzero"`
}

// A PlanFile carries plans between jobs. It is a tar.gz archive, encrypted with age, whose first entry is the manifest.
type PlanFile struct{ Path, Key string }

// CheckKey refuses a key that could be guessed.
func (f PlanFile) CheckKey() error {
	const hint = `store the output of "openssl rand -hex 32" as that secret, for the plan and apply jobs`
	if f.Key == "" {
		return problem.New(api.Invalid, "%s is not set, and must have at least %d characters", KeyVariable, keyMin).WithHint(hint)
	}
	if len(f.Key) < keyMin {
		return problem.New(api.Invalid, "%s must have at least %d characters", KeyVariable, keyMin).WithHint(hint)
	}
	return nil
}

// Write stores the named files of a checkout.
func (f PlanFile) Write(m Manifest, checkout fs.FS, names []string) error {
	m.Format = plansFormat
	return atomicfile.WriteFunc(f.Path, 0o644, func(out io.Writer) error {
		return encrypt(out, f.Key, func(plain io.Writer) error {
			archive := tar.NewWriter(plain)
			return cmp.Or(writeEntries(archive, m, checkout, names), archive.Close())
		})
	})
}

func writeEntries(archive *tar.Writer, m Manifest, checkout fs.FS, names []string) error {
	manifest, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: "manifest.json", Mode: 0o600, Size: int64(len(manifest))}); err != nil {
		return err
	}
	if _, err := archive.Write(manifest); err != nil {
		return err
	}

	var size int64
	for _, name := range names {
		info, err := fs.Lstat(checkout, name)
		if err != nil {
			return err
		}
		if size += info.Size(); size > plansMax {
			return problem.New(api.TooLarge, "the plans and their files exceed %d GiB at %s", plansMax>>30, name).WithHint("keep caches outside the checkout")
		}
		if err := writeEntry(archive, checkout, name, info); err != nil {
			return err
		}
	}
	return nil
}

func writeEntry(archive *tar.Writer, checkout fs.FS, name string, info fs.FileInfo) error {
	if target, err := fs.ReadLink(checkout, name); err == nil {
		return archive.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: target})
	}

	file, err := checkout.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := archive.WriteHeader(&tar.Header{Name: name, Mode: int64(info.Mode().Perm()), Size: info.Size()}); err != nil {
		return err
	}
	_, err = io.Copy(archive, file)
	return err
}

// Verify authenticates the whole file, and checks that it is for the job.
func (f PlanFile) Verify(j *Job) (Manifest, error) {
	const again = "run the plan job of this pipeline again"
	m, err := f.read(func(*tar.Header, io.Reader) error { return nil })
	_, wrongKey := errors.AsType[*age.NoIdentityMatchError](err)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return m, problem.New(api.NotFound, "there are no plans at %s", f.Path).WithHint("assize ci plan writes that file unless it fails as a whole; pass it on from that job")
	case wrongKey:
		return m, problem.New(api.Refused, "%s was encrypted with another key", f.Path).
			WithRefusal("plan_artifact").
			WithHint("give both jobs the same %s", KeyVariable)
	case err != nil:
		return m, problem.New(api.Refused, "%s is damaged: %w", f.Path, err).
			WithRefusal("plan_artifact").
			WithHint(again)
	case m.Format != plansFormat:
		return m, problem.New(api.Refused, "%s has format %d, but this version of Assize reads format %d", f.Path, m.Format, plansFormat).
			WithRefusal("plan_artifact").
			WithHint(again + ", with the version of this job")
	case m.Rollout.Commit != j.Commit || m.Branch != j.Branch || m.Dir != j.Dir:
		return m, problem.New(api.Stale, "the plans are for commit %.8s of %s in %q, but this job has commit %.8s of %s in %q",
			m.Rollout.Commit, m.Branch, m.Dir, j.Commit, j.Branch, j.Dir).
			WithRefusal("plan_artifact").
			WithHint(again)
	}
	return m, nil
}

// Extract writes the files of a verified plan file into a checkout.
func (f PlanFile) Extract(checkout string) error {
	root, err := os.OpenRoot(checkout)
	if err != nil {
		return err
	}
	defer root.Close()

	_, err = f.read(func(h *tar.Header, content io.Reader) error {
		if err := errors.Join(root.MkdirAll(path.Dir(h.Name), 0o700), root.RemoveAll(h.Name)); err != nil {
			return err
		}
		if h.Typeflag == tar.TypeSymlink {
			return symlink.Explain(root.Symlink(h.Linkname, h.Name))
		}

		file, err := root.OpenFile(h.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, h.FileInfo().Mode().Perm())
		if err != nil {
			return err
		}
		_, err = io.Copy(file, content)
		return errors.Join(err, file.Close())
	})
	return err
}

func (f PlanFile) read(visit func(*tar.Header, io.Reader) error) (m Manifest, err error) {
	file, err := os.Open(f.Path)
	if err != nil {
		return m, err
	}
	defer file.Close()

	plain, err := decrypt(file, f.Key)
	if err != nil {
		return m, err
	}

	archive := tar.NewReader(plain)
	if _, err = archive.Next(); err == nil {
		err = json.NewDecoder(archive).Decode(&m)
	}
	for err == nil {
		var h *tar.Header
		if h, err = archive.Next(); err == nil {
			err = visit(h, archive)
		}
	}
	if err == io.EOF {
		_, err = io.Copy(io.Discard, plain) // age authenticates the end only when it is read
	}
	return m, err
}
