package artifact

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"path/filepath"
	"strings"
	"time"

	"gocloud.dev/blob"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Entry is one artifact of a list.
type Entry struct {
	Name     Name
	Modified time.Time // when the artifact was last stored or its key rotated, by the store's clock
}

// List yields all artifacts in name order. An error is yielded without an Entry. It either reports an object that is
// not an artifact, or ends the listing.
func (s *Store) List(ctx context.Context) iter.Seq2[Entry, error] {
	return s.listHeaders(ctx, headerPrefix)
}

// ListKind is [Store.List] for the artifacts of one kind.
func (s *Store) ListKind(ctx context.Context, kind string) iter.Seq2[Entry, error] {
	return s.listHeaders(ctx, headerPrefix+kind+"/")
}

func (s *Store) listHeaders(ctx context.Context, prefix string) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for o, err := range s.walkFinished(ctx, prefix) {
			if err != nil {
				yield(Entry{}, err)
				return
			}
			entry := Entry{Modified: o.written}
			name, ok := nameOf(o.key)
			entry.Name = name
			if !ok {
				entry, err = Entry{}, problem.New(api.Internal, "%q is not the header of an artifact", o.key)
			}
			if !yield(entry, err) {
				return
			}
		}
	}
}

// Empty reports whether the location holds no objects at all.
func (s *Store) Empty(ctx context.Context) (bool, error) {
	for _, err := range s.listObjects(ctx, "") {
		return false, err
	}
	return true, nil
}

// unfinished matches the temporary files that a killed writer leaves in a file tree.
var unfinished = lazy.Regexp(`\.[0-9a-f]+\.tmp$`)

// An object is a header, a body, or an unrecognised entry in the store.
type object struct {
	key     string
	written time.Time
}

// walkFinished lists the finished objects below a prefix; an error ends it.
func (s *Store) walkFinished(ctx context.Context, prefix string) iter.Seq2[object, error] {
	return func(yield func(object, error) bool) {
		for o, err := range s.listObjects(ctx, prefix) {
			if err == nil && s.dir != "" && unfinished().MatchString(o.key) {
				continue
			}
			if !yield(o, err) {
				return
			}
		}
	}
}

func (s *Store) listObjects(ctx context.Context, prefix string) iter.Seq2[object, error] {
	if s.dir != "" {
		return s.listFiles(ctx, prefix)
	}
	return func(yield func(object, error) bool) {
		list := s.bucket.List(&blob.ListOptions{Prefix: prefix})
		for {
			o, err := list.Next(ctx)
			if err == io.EOF {
				return
			}
			if err != nil {
				yield(object{}, listError(err))
				return
			}
			if !yield(object{o.Key, o.ModTime}, nil) {
				return
			}
		}
	}
}

// listFiles lists a tree directly. fileblob silently skips unreadable directories, which would pass as
// intact, and fails on files renamed during the listing.
func (s *Store) listFiles(ctx context.Context, prefix string) iter.Seq2[object, error] {
	return func(yield func(object, error) bool) {
		err := filepath.WalkDir(s.dir, func(path string, d fs.DirEntry, err error) error {
			if err = errors.Join(err, ctx.Err()); err != nil {
				return err
			}
			key, err := filepath.Rel(s.dir, path)
			if err != nil || d.IsDir() {
				return err
			}
			key = filepath.ToSlash(key)
			info, err := d.Info()
			if errors.Is(err, fs.ErrNotExist) || err == nil && !strings.HasPrefix(key, prefix) {
				return nil
			}
			if err == nil && !yield(object{key, info.ModTime()}, nil) {
				return fs.SkipAll
			}
			return err
		})
		if err != nil {
			yield(object{}, listError(err))
		}
	}
}

func listError(err error) error {
	return problem.New(api.Unavailable, "cannot list all artifacts: %w", err)
}
