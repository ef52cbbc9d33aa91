package control

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"path"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

// VCSLinks lists the stacks, policy sets and modules that name a repository.
func (c *Control) VCSLinks(ctx context.Context, who identity.Principal, organisation string) ([]postgres.VCSLink, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]postgres.VCSLink, error) {
		o, err := v.Home(ctx, who, organisation)
		if err != nil {
			return nil, err
		}
		return v.VCSLinks(ctx, who, o.ID, "")
	})
}

// StackLink returns the link of a stack, or nil.
func (c *Control) StackLink(ctx context.Context, who identity.Principal, s postgres.Stack) (*postgres.VCSLink, error) {
	return viewResult(ctx, c, func(v *postgres.View) (*postgres.VCSLink, error) {
		found, err := v.VCSLinks(ctx, who, s.Organisation, s.ID)
		if err != nil || len(found) == 0 {
			return nil, err
		}
		return &found[0], nil
	})
}

// EditVCSLink creates or changes a link. If edit is nil, it removes the link and returns zero.
func (c *Control) EditVCSLink(ctx context.Context, who identity.Principal, organisation string, kind vcslink.Kind, name string, edit func(*vcslink.Link)) (postgres.VCSLink, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (none postgres.VCSLink, _ error) {
		o, err := u.Home(ctx, who, organisation)
		if err != nil {
			return none, err
		}
		target, err := u.EditVCSLink(ctx, who, o.ID, kind, name, edit)
		if err != nil {
			return none, err
		}
		found, err := u.VCSLinks(ctx, who, o.ID, target)
		if err != nil || len(found) == 0 {
			return none, err
		}
		return found[0], nil
	})
}

// vcsRepoFacts returns input.run.workspace.vcs_repo for a stack's settings, or nil.
func vcsRepoFacts(settings map[string]any) map[string]any {
	repo, ok := settings["vcs-repo"].(map[string]any)
	if !ok {
		return nil
	}
	return map[string]any{"identifier": repo["identifier"], "display_identifier": repo["display-identifier"], "branch": repo["branch"],
		"ingress_submodules": repo["ingress-submodules"] != false}
}

// StoreLinkedConfiguration makes the archive of a commit the configuration of a link's
// stack, and stores the link's progress with it.
func (c *Control) StoreLinkedConfiguration(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress, commit []byte) error {
	digest, err := c.putArtifact(ctx, configurationKind, l.Target, commit)
	if err != nil {
		return err
	}
	return c.store.AddLinkedConfiguration(ctx, l, next, postgres.Archive{Digest: digest, Size: int64(len(commit))})
}

// PublishLinkedVersion publishes a link's directory in the archive of a commit, and stores
// the link's progress with it. Only a module has a version name.
func (c *Control) PublishLinkedVersion(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress, name string, commit []byte) error {
	archive, err := extractDirectory(commit, l.Spec.Directory)
	if err != nil {
		return err
	}
	if err := readArchive(bytes.NewReader(archive)); err != nil {
		return err
	}
	if l.IsPublishedSet() {
		digest, err := c.putArtifact(ctx, postgres.KindPolicySource, l.Organisation, archive)
		if err != nil {
			return err
		}
		return c.store.AddLinkedPolicyVersion(ctx, l, next, digest)
	}
	version := postgres.NewResource(postgres.PolicySetVersion, l.Target)
	if l.Kind() == vcslink.Module {
		version = postgres.NewResource(postgres.ModuleVersion, l.Target)
	}
	version.Name = name
	if version.Settings, err = json.Marshal(map[string]string{"commit-sha": next.Stored}); err != nil {
		return err
	}
	digest, err := c.putArtifact(ctx, resourceArtifactKind, version.ID, archive)
	if err != nil {
		return err
	}
	return c.store.AddLinkedResource(ctx, l, next, version, postgres.Archive{Digest: digest, Size: int64(len(archive))})
}

// HasDirectory reports whether a commit's archive may have a directory. It does not follow links.
func HasDirectory(commit []byte, dir string) bool {
	plain, err := gzip.NewReader(bytes.NewReader(commit))
	if err != nil || dir == "." {
		return true
	}
	for from := tar.NewReader(plain); ; {
		h, err := from.Next()
		if err != nil {
			return !errors.Is(err, io.EOF)
		}
		name := path.Clean(h.Name) + "/"
		if h.Typeflag == tar.TypeSymlink && strings.HasPrefix(dir+"/", name) || strings.HasPrefix(name, dir+"/") {
			return true
		}
	}
}

// extractDirectory returns a tar.gz of one directory of a commit's archive, which the server created itself.
func extractDirectory(commit []byte, dir string) ([]byte, error) {
	plain, err := gzip.NewReader(bytes.NewReader(commit))
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	from, to, found := tar.NewReader(plain), tar.NewWriter(compressed), false
	for {
		h, err := from.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		name, inside := strings.CutPrefix(path.Clean(h.Name), dir+"/")
		if !inside && dir != "." {
			continue
		}
		found = true
		if err := to.WriteHeader(&tar.Header{Typeflag: h.Typeflag, Name: name, Linkname: h.Linkname, Size: h.Size, Mode: h.Mode, ModTime: h.ModTime}); err != nil {
			return nil, err
		}
		if _, err := io.Copy(to, from); err != nil {
			return nil, err
		}
	}
	if !found {
		return nil, problem.New(api.Invalid, "the commit has no directory %q", dir).WithAction(problem.LinkRepo.Action("--directory").Between("correct it with: ", ""))
	}
	err = errors.Join(to.Close(), compressed.Close())
	return out.Bytes(), err
}
