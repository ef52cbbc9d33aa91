package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/providerhost"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/tofu"
)

func newCacheCmd(g *Globals) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "cache",
		Short:   "Manage the provider host's cache",
		Example: "  assize cache prune",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newCachePruneCmd(g))
	return cmd
}

func newCachePruneCmd(g *Globals) *cobra.Command {
	age, all, asJSON := providerhost.CacheAge, false, false
	cmd := &cobra.Command{
		Use:   "prune",
		Short: "Remove unused provider schemas and checksums",
		Long: `Remove cached provider schemas and checksums that have not been used recently.
The next plan computes them again. Downloaded providers and tools are kept.
It is safe to prune while plans and applies run.`,
		Example: `  assize cache prune --unused-for 24h
  assize cache prune --all`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if age < 0 {
				return problem.New(api.Invalid, "invalid --unused-for %s: must be 0 or greater", age)
			}
			if all {
				age = 0
			}
			cache := tofu.HostCache()
			if cache == "" {
				return problem.New(api.NotFound, "there is no cache directory").WithHint("set HOME or XDG_CACHE_HOME")
			}
			pruned, err := cache.Prune(age)
			if err != nil {
				return problem.New(api.Unavailable, "cannot prune the cache: %w", err)
			}
			if asJSON {
				return page.JSON(g.Out, pruned)
			}
			fmt.Fprintf(g.Out, "%s: %d removed (%.1f MB), %d kept (%.1f MB)\n", cache,
				pruned.Removed, float64(pruned.RemovedBytes)/1e6, pruned.Kept, float64(pruned.KeptBytes)/1e6)
			return nil
		},
	}
	cmd.Flags().DurationVar(&age, "unused-for", age, "remove entries that have not been used for this `duration`")
	cmd.Flags().BoolVar(&all, "all", false, "remove every entry")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	cmd.MarkFlagsMutuallyExclusive("all", "unused-for")
	return cmd
}
