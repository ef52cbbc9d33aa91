package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
)

func newCacheCmd(g *globals) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "cache",
		Short:   "Manage the caches of providers, schemas and tools",
		Example: "  assize cache prune",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newCachePruneCmd(g))
	return cmd
}

func newCachePruneCmd(g *globals) *cobra.Command {
	age, all, data, asJSON := providerhost.CacheAge, false, "", false
	cmd := &cobra.Command{
		Use:   "prune",
		Short: "Remove unused providers, schemas and tools",
		Long: `Remove downloaded providers and tools, and cached schemas and checksums, that Assize has
not used recently. The next plan gets them again; the bare tool needs an init. A provider is
kept while Assize uses it, or on Linux while tofu or terraform runs in a stack that links to it.
A plugin cache that you configured is kept.`,
		Example: `  assize cache prune --unused-for 24h
  assize cache prune --all
  assize cache prune --data /var/lib/assize`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if age < 0 {
				return problem.New(api.Invalid, "invalid --unused-for %s: must be 0 or greater", age)
			}
			if all {
				age = 0
			}
			caches, err := findCaches(data)
			if err != nil {
				return err
			}
			return pruneCaches(g, caches, age, asJSON)
		},
	}
	cmd.Flags().DurationVar(&age, "unused-for", age, "remove entries that have not been used for this `duration`, such as 168h for a week")
	cmd.Flags().BoolVar(&all, "all", false, "remove unused entries of any age")
	cmd.Flags().StringVar(&data, "data", "", "prune the providers in this data `directory` of a server or an agent instead")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	cmd.MarkFlagsMutuallyExclusive("all", "unused-for")
	return cmd
}

// A prunableCache is a cache directory and its way of pruning.
type prunableCache struct {
	dir   string
	prune func(age time.Duration) (providerhost.Pruned, error)
}

// findCaches returns the caches of a data directory, or else the user's.
func findCaches(data string) ([]prunableCache, error) {
	if data != "" {
		providers := daemon.ProviderCache(data)
		if _, err := os.Stat(filepath.Dir(providers.Dir)); err != nil {
			return nil, problem.New(api.NotFound, "%s has no provider cache: %w", data, err).WithHint("pass the --data of a server or an agent with local sandboxes")
		}
		return []prunableCache{{providers.Dir, providers.Prune}}, nil
	}
	schemas, providers := tofu.HostCache(), tofu.DownloadCache()
	if schemas == "" {
		return nil, problem.New(api.NotFound, "there is no cache directory").WithHint("set HOME or XDG_CACHE_HOME")
	}
	tools := toolchain.Cache(tofu.CacheDir("tools"))
	return []prunableCache{{string(schemas), schemas.Prune}, {providers.Dir, providers.Prune}, {tools.Dir, tools.Prune}}, nil
}

func pruneCaches(g *globals, caches []prunableCache, age time.Duration, asJSON bool) error {
	var total providerhost.Pruned
	for _, cache := range caches {
		p, err := cache.prune(age)
		if err != nil {
			return problem.New(api.Unavailable, "cannot prune the cache: %w", err)
		}
		total.Removed, total.RemovedBytes = total.Removed+p.Removed, total.RemovedBytes+p.RemovedBytes
		total.Kept, total.KeptBytes = total.Kept+p.Kept, total.KeptBytes+p.KeptBytes
		if !asJSON {
			fmt.Fprintf(g.Out, "%s: %d removed (%.1f MB), %d kept (%.1f MB)\n", cache.dir, p.Removed, float64(p.RemovedBytes)/1e6, p.Kept, float64(p.KeptBytes)/1e6)
		}
	}
	if asJSON {
		return page.JSON(g.Out, total)
	}
	return nil
}
