package job

import (
	"context"
	"fmt"
	"time"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// extractionTime limits the extraction of a schema, for which the provider is started twice.
const extractionTime = 3 * time.Minute

// A schemaPhase stores the schema of one provider. Nothing else runs in its sandbox, which has
// none of the run's files and variables, so only that provider decides what is stored.
type schemaPhase struct {
	*job
	digest string // identifies the provider's package
}

func (ph *schemaPhase) execute(ctx context.Context) error {
	dir, err := ph.fetchProvider(ph.digest)
	if err != nil {
		return fmt.Errorf("cannot install a provider to extract its schema: %w", err)
	}
	defer providerhost.Hold(dir)()
	limited, cancel := context.WithTimeout(ctx, extractionTime)
	defer cancel()
	schema, err := providerhost.Extract(limited, dir, ph.stack.Work.Tool().Environ())
	if err == nil && len(schema) > attempt.SchemaMax {
		err = fmt.Errorf("it exceeds %d MiB", attempt.SchemaMax>>20)
	}
	ph.result.Extracted = true
	if err == nil {
		return ph.server.doWithRetry(request{route: attempt.SchemaUploadRoute, name: ph.digest, body: newSection(schema)})
	}
	if ctx.Err() == nil {
		ph.printWarnings(fmt.Sprintf("cannot extract the schema of the provider %s, so the policy phase starts its providers: %.500v", archive.ProviderChecksum(ph.digest), err))
	}
	return ctx.Err()
}
