package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A storage is where a server under test stores artifacts.
type storage struct {
	name    string
	bucket  bool
	latency time.Duration
}

var storages = []storage{{name: "directory"}, {"bucket", true, 0}, {"bucket, 30 ms latency", true, 30 * time.Millisecond}}

// measureWrites measures the write throughput of one organisation on each storage.
func measureWrites(dir, bin string, clients, runs int, while time.Duration) (string, error) {
	var b strings.Builder
	fmt.Fprintf(&b, "\n### %s, states of 10 KB\n\n| Artifacts | writes/s | p99 ms |\n|---|---:|---:|\n", plural(clients, "client"))
	var rates []float64
	for _, store := range storages {
		var loads []load
		for range runs {
			l, err := store.driveWrites(filepath.Join(bin, "assize"), filepath.Join(dir, "writes"), clients, while)
			if err != nil {
				return "", fmt.Errorf("%s: %w", store.name, err)
			}
			loads = append(loads, l)
		}
		slices.SortFunc(loads, func(a, b load) int { return cmp.Compare(a.rate, b.rate) })
		median := loads[runs/2]
		rates = append(rates, median.rate)
		fmt.Fprintf(&b, "| %s | %.0f | %.0f |\n", store.name, median.rate, milliseconds(median.p99))
	}
	fmt.Fprintf(&b, "\nWith latency, throughput is %.0f%% of that with the fast bucket and %.0f%% of that with the directory.\n",
		100*rates[2]/rates[1], 100*rates[2]/rates[0])
	return b.String(), nil
}

// driveWrites starts a new server, writes states for a while and reads the last ones back.
func (store storage) driveWrites(program, data string, clients int, while time.Duration) (_ load, err error) {
	text, err := makeState(10_000)
	if err != nil {
		return load{}, err
	}
	cmd := exec.Command(program, "server")
	if store.bucket {
		endpoint := httptest.NewServer(&bucket{latency: store.latency})
		defer endpoint.Close()
		cmd.Args = append(cmd.Args, "--artifacts", "s3://states/bench?region=eu-west-1&endpoint="+endpoint.URL)
		cmd.Env = append(os.Environ(), "AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy", "AWS_SESSION_TOKEN=",
			"AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL="+endpoint.URL, "AWS_ENDPOINT_URL_STS="+endpoint.URL)
	}
	s, err := startServerCommand(cmd, data)
	if err != nil {
		return load{}, err
	}
	defer func() { err = errors.Join(err, s.stop(), os.RemoveAll(data)) }()
	k, err := s.newStateStore(text, clients, false)
	if err != nil {
		return load{}, err
	}
	cell, err := k.measureLoad(clients, make([]int64, clients), while, 0)
	return cell[0], err
}
