package azure

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// resourcesVersion is the API version in which the content of a resource group is listed.
const resourcesVersion = "2021-04-01"

// contentOf returns the collections of children that hold data, for a type in lower case. ARM cannot list all children of a
// resource, and would not tell those that users have made from the many that are built in.
func contentOf(kind string) []string {
	switch kind {
	case "microsoft.storage/storageaccounts":
		return []string{"blobServices/default/containers", "fileServices/default/shares", "queueServices/default/queues",
			"tableServices/default/tables"}
	case "microsoft.sql/servers", "microsoft.sql/managedinstances", "microsoft.dbforpostgresql/flexibleservers",
		"microsoft.dbformysql/flexibleservers", "microsoft.cache/redisenterprise", "microsoft.kusto/clusters":
		return []string{"databases"}
	case "microsoft.documentdb/databaseaccounts":
		return []string{"sqlDatabases", "mongodbDatabases", "cassandraKeyspaces", "gremlinDatabases", "tables"}
	case "microsoft.documentdb/databaseaccounts/sqldatabases":
		return []string{"containers"}
	case "microsoft.documentdb/databaseaccounts/mongodbdatabases":
		return []string{"collections"}
	case "microsoft.servicebus/namespaces":
		return []string{"queues", "topics"}
	case "microsoft.servicebus/namespaces/topics":
		return []string{"subscriptions"}
	case "microsoft.eventhub/namespaces":
		return []string{"eventhubs"}
	case "microsoft.network/dnszones":
		return []string{"A", "AAAA", "CAA", "CNAME", "MX", "NS", "PTR", "SRV", "TXT"}
	case "microsoft.network/privatednszones":
		return []string{"A", "AAAA", "CNAME", "MX", "PTR", "SRV", "TXT"}
	case "microsoft.keyvault/vaults":
		return []string{"secrets", "keys"}
	}
	return nil
}

// findInGroup returns the summary of a resource in the group of a, or nil if the group lists none with that ID.
func (t *Target) findInGroup(ctx context.Context, a address, id string) (map[string]any, error) {
	items, err := t.list(ctx, a.group()+"/resources", resourcesVersion)
	for _, item := range items {
		if strings.EqualFold(core.StringAt(item, "id"), id) {
			return item, nil
		}
	}
	return nil, err
}

// lacksCollection reports whether the refusal to list a collection shows that a live parent has nothing in it. Not every kind of
// account or tier has every collection. But a server of databases answers 400 while it is stopped, and still has its data.
func lacksCollection(a address, live map[string]any, r *refusal) bool {
	hasDatabases := slices.Contains(contentOf(a.kind()), "databases")
	return r.isMissing() || r.status == http.StatusBadRequest && (!hasDatabases || hasFailed(live))
}

// foreignContent names the resources that would be deleted with a live group or parent, and that the same request does not delete.
func (t *Target) foreignContent(ctx context.Context, a address, live map[string]any, q extension.Inquiry) (names []string, _ error) {
	var items []map[string]any
	if a.group() == a.id {
		var err error
		if items, err = t.list(ctx, a.id+"/resources", resourcesVersion); err != nil {
			return nil, t.explain(ctx, "list the content of", a, err)
		}
	}
	for _, path := range contentOf(a.kind()) {
		children, err := t.list(ctx, a.id+"/"+path, a.version)
		switch r := refusalOf(err); {
		case r.isUnknownType(): // The collection may be younger than the API version.
			names = append(names, "any "+path[strings.LastIndexByte(path, '/')+1:]+", which the API version "+a.version+" cannot list")
		case r.status == http.StatusBadRequest && !lacksCollection(a, live, r):
			return nil, core.Errorf(core.CodeConflict, "cannot tell whether %s has databases of others: %w: start it if it is stopped, "+
				"or delete it in Azure, and try again", a, r).WithTarget(a.id)
		case err != nil && !lacksCollection(a, live, r):
			return nil, t.explain(ctx, "list the content of", a, err)
		}
		items = append(items, children...)
	}
	goes := func(armID string) bool { return isDeletedIn(a, armID, q) }
	for _, item := range items {
		id := core.StringAt(item, "id")
		facts := address{id: id}.facts()
		awaitsParent := facts.has(noDelete) && isOwned(tagOf(item, OwnerTag)) && tagOf(item, OwnerTag) == tagOf(live, OwnerTag)
		if !goes(id) && !goes(core.StringAt(item, "managedBy")) && !facts.has(alwaysExists) && !awaitsParent && !isAutomaticRecord(item) {
			names = append(names, azureid.Describe(id))
		}
	}
	return names, nil
}

// isDeletedIn reports whether a request deletes the resource armID, or a resource between it and parent. A setting such as blobServices
// does not count: it is never deleted on its own, so nothing else examines its content.
func isDeletedIn(parent address, armID string, q extension.Inquiry) bool {
	for inner := armID; azureid.Contains(parent.id, inner); inner = azureid.Parent(inner) {
		id, err := azureid.Parse(inner)
		if err == nil && q.With[id.Key()] && (inner == armID || !(address{id: inner}).facts().isIntegral()) {
			return true
		}
	}
	return false
}

// isAutomaticRecord reports whether Azure maintains a DNS record for a virtual machine or a private endpoint, and removes it with that.
func isAutomaticRecord(item map[string]any) bool {
	return propertiesOf(item)["isAutoRegistered"] == true ||
		strings.HasPrefix(core.StringAt(item, "properties", "metadata", "creator"), "created by private endpoint")
}

// othersIn finds what would be deleted with a live group or parent, although the same request does not delete it. holds names what
// prevents the deletion: data, and the children of other owners. effect names the inline children and the extension resources, which
// mean nothing without their parent.
func (t *Target) othersIn(
	ctx context.Context, a address, live map[string]any, ref extension.Ref, q extension.Inquiry,
) (holds []string, effect string, err error) {
	if holds, err = t.foreignContent(ctx, a, live, q); err != nil {
		return nil, "", err
	}
	recorded, err := t.recordedIn(ctx, a, ref, q)
	var lost []string
	for _, child := range recorded {
		if a.isScopeOf(child) {
			lost = append(lost, azureid.Describe(child.id))
		} else {
			holds = append(holds, azureid.Describe(child.id))
		}
	}
	for _, list := range a.facts().inline {
		for _, path := range list.paths(live) {
			if !slices.Contains(ref.Inline, path) && !q.With[ref.ID.Key()+"/"+path] {
				lost = append(lost, path)
			}
		}
	}
	if len(lost) > 0 {
		effect = "Azure also deletes " + enumerate(slices.Sorted(slices.Values(lost)))
	}
	return slices.Compact(slices.Sorted(slices.Values(holds))), effect, err
}

// recordedIn returns the live resources in a parent that other owners have made, and that the same request does not delete.
func (t *Target) recordedIn(ctx context.Context, a address, ref extension.Ref, q extension.Inquiry) (children []address, _ error) {
	if t.inventories == nil || a.isExtension() || a.id == a.group() { // A group has a list of its own.
		return nil, nil
	}
	refs, err := t.inventories(ctx, &t.inventoryCache, ref.ID)
	if err != nil {
		return nil, err
	}
	for _, other := range refs {
		child, err := addressOf(other)
		if err != nil || other.Owner.Equal(ref.Owner) || q.With[other.ID.Key()] || q.With[other.Owner.Key()] ||
			child.facts().has(alwaysExists|isAction) {
			continue
		}
		live, err := t.read(ctx, child)
		if err != nil && refusalOf(err).status != http.StatusForbidden {
			return nil, err
		}
		if live != nil || err != nil {
			children = append(children, child)
		}
	}
	return children, nil
}
