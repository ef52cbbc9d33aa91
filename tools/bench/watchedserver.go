package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5"

	apiclient "github.com/assize-iac/assize/api/client"
)

// A watchedServer is a server whose database tells what it is doing.
type watchedServer struct {
	*server
	api *apiclient.Client
	db  *pgx.Conn
}

// withWatchedServer calls use with a new server that can reach a forge.
func withWatchedServer(dir, bin, forgeAddress string, use func(watchedServer) error) (err error) {
	s, api, err := startForgeServer(filepath.Join(bin, "assize"), dir, bin, forgeAddress)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.stop(), os.RemoveAll(s.data)) }()
	url, err := s.databaseURL("postgres")
	if err != nil {
		return err
	}
	db, err := pgx.Connect(context.Background(), url)
	if err != nil {
		return err
	}
	defer db.Close(context.Background())
	return use(watchedServer{server: s, api: api, db: db})
}

// awaitQuiet waits until the server has had no work for long enough that no webhook is on its way.
func (s watchedServer) awaitQuiet() error {
	const query = `SELECT EXISTS (SELECT FROM rollout_subjects WHERE lease IS NOT NULL OR due_at <= now())
		OR EXISTS (SELECT FROM runs WHERE ended_at IS NULL AND stage <> 'needs_approval')`
	start := time.Now()
	for lastBusy := start; time.Since(lastBusy) < 3*time.Second; time.Sleep(200 * time.Millisecond) {
		var busy bool
		if err := s.db.QueryRow(context.Background(), query).Scan(&busy); err != nil {
			return err
		}
		if busy {
			lastBusy = time.Now()
		}
		if time.Since(start) > time.Hour {
			return errors.New("the server is still busy after an hour")
		}
	}
	return nil
}

// planCounts are numbers of runs.
type planCounts struct{ ofPulls, ofBranch int }

func (s watchedServer) countPlans(since time.Time) (n planCounts, _ error) {
	const query = `SELECT count(*) FILTER (WHERE o.record->>'kind' = 'pull_request'), count(*) FILTER (WHERE o.record->>'kind' = 'push')
		FROM runs r JOIN rollouts o ON o.id = r.rollout WHERE r.created_at >= $1`
	err := s.db.QueryRow(context.Background(), query, since).Scan(&n.ofPulls, &n.ofBranch)
	return n, err
}
