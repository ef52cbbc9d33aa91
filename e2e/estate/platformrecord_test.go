//go:build e2e && linux

package estate

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

func TestPlatformRecord(t *testing.T) {
	if !*record {
		return
	}
	p := startPlatform(t)
	r := recorder{shell: p.shell, addresses: strings.NewReplacer(apiServer, "https://cluster.shop.test")}
	r.create(t, "cluster-create")
	r.create(t, "roles-create")
	r.create(t, "releases-create")
	r.recordPlans(t, "cluster-script", "roles-retire", "releases-untouched", "releases-image", "releases-manifest", "releases-retire")

	p.scaleWorker(t)
	r.recordPlans(t, "releases-autoscaled")
	p.hotfixWorker(t)
	r.recordPlans(t, "releases-hand-edit")
	deploy(t, p.shell, estatetest.Releases)

	r.create(t, "roles-rotate")
	r.recordPlans(t, "roles-rotated", "releases-rotate")

	sources := p.in(estatetest.Platform).run(t, "sh", "-c", "cat modules/*/*.tf */*.tf").stdout
	recordSchema(t, estatetest.PlatformSchemaFile(t), sources, p.in(estatetest.Cluster), p.in(estatetest.Roles), p.in(estatetest.Releases))
}
