package control

import (
	"bufio"
	"context"
	"errors"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// configurationKind is the artifact kind of configuration archives, which the stack owns.
const configurationKind = "configuration"

// configurationMax is the maximum size of a configuration archive, in bytes.
const configurationMax = 100 << 20

// UploadConfiguration stores a configuration's archive for the bearer of its secret
// (docs/reference/protocol.md#configuration-versions). The archive is streamed to storage without
// unpacking, and is kept only if complete.
func (c *Control) UploadConfiguration(ctx context.Context, id, secret string, archive io.Reader) error {
	var who identity.Principal
	var version postgres.Configuration
	err := c.View(ctx, func(v *postgres.View) (err error) {
		who, version, err = v.Uploader(ctx, id, secret)
		return err
	})
	if err != nil {
		return err
	}
	body := bufio.NewReader(&limit{from: archive, left: configurationMax, over: archiveTooLarge()})
	if err := requireGzip(body); err != nil {
		return err
	}
	name, size, err := c.addArtifact(ctx, configurationKind, version.Stack.ID, body)
	if err != nil {
		return err
	}
	kept := postgres.Archive{Digest: name.Digest, Size: size}
	err = c.UpdateStack(ctx, version.Stack.ID, func(u *postgres.Update) error {
		_, err := u.KeepConfiguration(ctx, who, id, kept)
		return err
	})
	if err != nil {
		return err
	}
	return c.queueUploadedConfiguration(ctx, who, version)
}

func archiveTooLarge() error {
	return problem.New(api.TooLarge, "configuration archive exceeds %d bytes", configurationMax).
		WithHint("exclude unneeded files with .terraformignore")
}

// gzipMagic begins every gzip file: two ID bytes and the only compression method.
const gzipMagic = "\x1f\x8b\x08"

// requireGzip rejects input without a gzip header before it is stored. The content is validated when it
// is unpacked.
func requireGzip(r *bufio.Reader) error {
	start, err := r.Peek(len(gzipMagic))
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if string(start) != gzipMagic {
		return problem.New(api.Invalid, "invalid configuration archive").
			WithHint("send a tar archive, compressed with gzip")
	}
	return nil
}

// OpenConfiguration opens a configuration's archive, exactly as uploaded.
func (c *Control) OpenConfiguration(ctx context.Context, who identity.Principal, id string) (*artifact.Reader, error) {
	var version postgres.Configuration
	err := c.View(ctx, func(v *postgres.View) (err error) {
		version, err = v.ConfigurationToRead(ctx, who, id)
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.openArtifact(ctx, artifact.Name{Kind: configurationKind, Owner: version.Stack.ID, Digest: version.Digest})
}
