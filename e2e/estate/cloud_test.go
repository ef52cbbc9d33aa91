//go:build e2e

// Package estate takes the estate in testdata/estate through a month of changes, with the real AWS provider on moto.
// Run it with make e2e-estate. make e2e-platform does the same for the platform, on a real API server and PostgreSQL.
package estate

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/assize-iac/assize/tools/moto"
)

const stateBucket = "shop-states"

// A cloud is an emulated AWS account.
type cloud struct {
	*moto.Server
	endpoint string
}

func startCloud(t *testing.T) *cloud {
	server, err := moto.Start(installedPath(t, "e2e/moto"))
	check(t, err)
	t.Cleanup(server.Stop)
	check(t, server.CreateBucket(stateBucket))

	relay := server.StartTagRelay()
	t.Cleanup(relay.Close)
	return &cloud{Server: server, endpoint: relay.URL}
}

// env points AWS clients at the cloud. S3 Control prefixes the host with the account, so it needs the proxy.
func (c *cloud) env() []string {
	return append(moto.Env(c.endpoint), "HTTP_PROXY="+c.URL(), "HTTPS_PROXY=http://127.0.0.1:1")
}

// tagVPC tags dev's VPC, as a person would in the console.
func (c *cloud) tagVPC(t *testing.T) {
	found, err := c.Query("ec2", "Action=DescribeVpcs&Filter.1.Name=tag:Name&Filter.1.Value.1=shop-dev")
	check(t, err)
	id := regexp.MustCompile(`vpc-[0-9a-f]{8,}`).FindString(found)
	_, err = c.Query("ec2", "Action=CreateTags&Tag.1.Key=Ticket&Tag.1.Value=OPS-7&ResourceId.1="+id)
	check(t, err)
}

// slowQueue raises the visibility timeout of dev's queue for orders.
func (c *cloud) slowQueue(t *testing.T) {
	request := fmt.Sprintf(`{"QueueUrl": "%s/123456789012/shop-dev-orders", "Attributes": {"VisibilityTimeout": "900"}}`, c.endpoint)
	check(t, c.CallJSON("sqs", "AmazonSQS.SetQueueAttributes", request, nil))
}

func (c *cloud) resizeDatabase(t *testing.T) {
	_, err := c.Query("rds", "Action=ModifyDBInstance&DBInstanceIdentifier=shop-dev&DBInstanceClass=db.r6g.xlarge&ApplyImmediately=true")
	check(t, err)
}

// scaleTable changes the capacity that dev's table ignores, as an autoscaler would.
func (c *cloud) scaleTable(t *testing.T) {
	request := `{"TableName": "shop-dev-carts", "ProvisionedThroughput": {"ReadCapacityUnits": 40, "WriteCapacityUnits": 5}}`
	check(t, c.CallJSON("dynamodb", "DynamoDB_20120810.UpdateTable", request, nil))
}
