package cli_test

import (
	"testing"

	"github.com/radial-project/radial/internal/testenv/armtest"
)

func TestDataInAzureIsKeptReturnsAndIsPurged(t *testing.T) {
	s := newAzureSetup(t)
	s.run(0, "", 0, "env", "update", "prod", "--keep-data", "--recovery-window", "7d")
	s.write("recipe.json", compileForAzure("param context object\nvar password = 'x'\nvar wants = context.resource.properties.parts\n"+
		azureServer+`resource orders 'Microsoft.Sql/servers/databases@2021-11-01' = if (contains(wants, 'orders')) {
  parent: server
  name: 'orders'
  location: resourceGroup().location
}
resource office 'Microsoft.Sql/servers/firewallRules@2021-11-01' = if (contains(wants, 'office')) {
  parent: server
  name: 'office'
  properties: { startIpAddress: '192.0.2.1', endIpAddress: '192.0.2.1' }
}
output result object = { values: { host: 'shop.database.test' } }`))
	request := func(code int, want string, writes int, parts string) {
		t.Helper()
		s.run(code, want, writes, "resource", "create", "Applications.Core/extenders", "db", "-e", "prod", "--set", "parts="+parts)
	}
	remove := []string{"resource", "delete", "extenders", "db", "--yes"}
	server := armtest.ResourceID("Microsoft.Sql/servers", "shop")

	request(0, "", 3, "orders office")
	uid := s.arm.UID(server + "/databases/orders")
	request(0, "", 1, "none") // Only the rule goes.
	request(0, "", 0, "still none")
	s.run(0, "still runs and costs money: "+server+"/databases/orders.", 0, "recovery", "list")
	request(0, "has its data again", 0, "orders")

	s.run(0, "until then it still runs and costs money", 0, remove...)
	s.run(1, "radial recovery forget", 0, "env", "delete", "prod", "--yes")
	request(0, "has its data again", 2, "orders") // A new resource writes its values once more.
	if got := s.arm.UID(server + "/databases/orders"); got != uid {
		t.Fatalf("got the database %q, want %q", got, uid)
	}

	s.arm.Remove(server + "/databases/orders")
	request(1, "has vanished", 0, "orders again")
	s.run(0, "cannot be undone: it is purged", 1, append(remove, "--purge")...)
	s.run(0, "Nothing can be recovered", 0, "recovery", "list")
}
