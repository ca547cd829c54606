//go:build integration && slow

package template

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// bicepCheckout returns the directory of a checkout of github.com/Azure/bicep, whose compiled templates the
// tests read. It skips the test if there is none.
func bicepCheckout(t *testing.T) string {
	t.Helper()
	dir := os.Getenv("BICEP_CHECKOUT")
	if dir == "" {
		t.Skip("set BICEP_CHECKOUT to a checkout of github.com/Azure/bicep to run its templates")
	}
	return dir
}

// corpusFiles returns the sorted paths of the matching files in a directory of the checkout.
func corpusFiles(t *testing.T, root, under string, match *regexp.Regexp) []string {
	t.Helper()
	var files []string
	err := filepath.WalkDir(filepath.Join(root, under), func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && match.MatchString(filepath.ToSlash(path)) {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	sort.Strings(files)
	return files
}

// sampleValue generates a value for a parameter that has no default.
func sampleValue(t *Template, def *node, name string, depth int) any {
	if def == nil || depth > 8 {
		return map[string]any{}
	}
	full := t.resolveType(def)
	if full == nil || isTrue(def.get("nullable")) || isTrue(full.get("nullable")) {
		return nil
	}
	for _, d := range []*node{def, full} {
		if a := d.get("allowedValues"); a != nil && len(a.items) > 0 {
			v := Export(a.items[0].raw())
			if _, is := v.([]any); !is && strings.EqualFold(full.get("type").text, "array") {
				return []any{v}
			}
			return v
		}
	}
	least := func(or int64) int64 {
		for _, key := range []string{"minLength", "minValue"} {
			for _, d := range []*node{def, full} {
				if m := intOf(d.get(key)); m != nil && *m > or {
					or = *m
				}
			}
		}
		return or
	}
	if full.get("type") == nil {
		return "anything"
	}
	switch strings.ToLower(full.get("type").text) {
	case "string", "securestring":
		text := strings.ToLower(name)
		text = text[:min(len(text), 10)]
		for int64(len(text)) < least(0) {
			text += "x"
		}
		for _, d := range []*node{def, full} {
			if m := intOf(d.get("maxLength")); m != nil && int64(len(text)) > *m {
				text = text[:*m]
			}
		}
		return text
	case "int":
		v := least(1)
		for _, d := range []*node{def, full} {
			if m := intOf(d.get("maxValue")); m != nil && v > *m {
				v = *m
			}
		}
		return v
	case "bool":
		return true
	case "array":
		out := []any{}
		if pre := full.get("prefixItems"); pre != nil {
			for _, d := range pre.items {
				out = append(out, sampleValue(t, d, name, depth+1))
			}
			return out
		}
		for int64(len(out)) < least(0) {
			if d := full.get("items"); d != nil && d.kind == kindObject {
				out = append(out, sampleValue(t, d, name, depth+1))
			} else {
				out = append(out, fmt.Sprintf("item%d", len(out)))
			}
		}
		return out
	}
	if d := full.get("discriminator"); d != nil {
		first := d.get("mapping").fields[0]
		m, _ := sampleValue(t, first, name, depth+1).(map[string]any)
		m[d.get("propertyName").text] = first.key
		return m
	}
	m := map[string]any{}
	if ps := full.get("properties"); ps != nil {
		for _, d := range ps.fields {
			if v := sampleValue(t, d, d.key, depth+1); v != nil {
				m[d.key] = v
			}
		}
	}
	return m
}

// expansion maps the ID or symbol of each resource of a template to its known fields. Resources of nested
// deployments are prefixed with the deployment's key.
type expansion map[string]any

func expand(t *Template, o Options, at string, out expansion) error {
	p, err := t.Expand(o)
	if err != nil {
		return err
	}
	return expandExpansion(p, at, out)
}

func expandExpansion(p *Expansion, at string, out expansion) error {
	for _, r := range p.Resources {
		if r.Existing {
			continue
		}
		body, unknown, err := p.KnownBody(r)
		if err != nil {
			return fmt.Errorf("%s%s: %w", at, r.Symbol, err)
		}
		key := at + strings.ToLower(r.ResourceID)
		if r.Extension != nil {
			id, known, err := p.ExtensionID(r, nil)
			if err != nil && !strings.Contains(err.Error(), "namespace") {
				return err
			}
			key = at + id.Key()
			if !known {
				key = at + r.Symbol
			}
		}
		if r.Deployment {
			nested, err := p.Nested(r, nil)
			if errors.Is(err, errRuntime) {
				continue
			}
			if err != nil {
				if strings.Contains(err.Error(), "linked templates cannot be fetched") {
					continue
				}
				return fmt.Errorf("%s%s: %w", at, r.Symbol, err)
			}
			if err := expandExpansion(nested, key+"|", out); err != nil {
				return err
			}
			body = nil
		}
		if _, twice := out[key]; twice {
			return fmt.Errorf("%s appears twice", key)
		}
		sort.Strings(unknown)
		out[key] = map[string]any{"type": strings.ToLower(r.Type), "version": r.APIVersion, "body": body, "unknown": len(unknown) > 0}
	}
	if _, _, err := p.KnownOutputs(); err != nil {
		return fmt.Errorf("%soutputs: %w", at, err)
	}
	return nil
}

func corpusOptions(t *Template, file string) Options {
	o := Options{
		Parameters: map[string]any{}, Deployment: "main", Location: "westus", Namespace: "default",
		Now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), NewGUID: func() string { return "1c2c2e3c-0d1f-4f0c-9a51-6a8d2c0a7a11" },
		ContextOverrides: map[string]map[string]any{
			"subscription": {"tenantId": "7d1f3b2e-0000-0000-0000-000000000001"},
			"tenant":       {"tenantId": "7d1f3b2e-0000-0000-0000-000000000001"},
			"deployer":     {"objectId": "o", "tenantId": "t", "userPrincipalName": "u@example.com"},
		},
		Azure: Azure{Query: func(q Query) (any, error) {
			return map[string]any{"apiVersions": []any{"2020-01-01"}, "locations": []any{"westus"}}, nil
		}},
	}
	switch t.Level() {
	case LevelGroup:
		o.At = "/subscriptions/0b1f3b2e-0000-0000-0000-000000000001/resourceGroups/rg"
	case LevelSubscription:
		o.At = "/subscriptions/0b1f3b2e-0000-0000-0000-000000000001"
	case LevelManagementGroup:
		o.At = managementGroups + "mg"
	default:
		o.At = "/"
	}
	for _, x := range t.imports {
		if strings.EqualFold(x.provider, "Kubernetes") && x.config == nil &&
			strings.Contains(toJSON(t.root.raw()), "extensions('"+x.alias+"').config") {
			o.ExtensionConfigs = map[string]map[string]any{
				x.alias: {"kubeConfig": map[string]any{"value": "k"}, "namespace": map[string]any{"value": "n"}},
			}
		}
	}
	for name, v := range corpusParameters[file] {
		o.Parameters[name] = v
	}
	for _, q := range t.parameters {
		if _, given := o.Parameters[q.name]; !given && q.def.get("defaultValue") == nil && !q.optional() {
			if v := sampleValue(t, q.def, q.name, 0); v != nil {
				o.Parameters[q.name] = v
			}
		}
	}
	return o
}

// corpusParameters holds the parameters for which a generated string or an empty list does not work:
// multi-segment names, IDs and lists that are indexed.
var corpusParameters = map[string]map[string]any{
	"baselines/Loops_LF/main":        {"accounts": corpusAccounts},
	"baselines/LoopsIndexed_LF/main": {"accounts": corpusAccounts},
	"user_submitted/101/azure-spring-cloud/activedeployment": {"app1Name": "spring/app",
		"app2Name": "spring/app2", "app3Name": "spring/app3"},
	"baselines/Parameters_CRLF/main":              {"myAny": map[string]any{"property": "p"}},
	"baselines/TypeDeclarations_LF/main":          {"mightIncludeNull": []any{map[string]any{"key": "value"}}},
	"user_submitted/201/wvd-create-hostpool/main": {"workSpaceName": "space"},
	"user_submitted/301/sql-database-with-management/main": {"resourceGroup": map[string]any{
		"name": "g", "location": "westus", "sqlLogicalServers": []any{corpusServer},
	}},
	"user_submitted/301/sql-database-with-management/modules/audit-settings":    corpusSQL,
	"user_submitted/301/sql-database-with-management/modules/azure-defender":    corpusSQL,
	"user_submitted/301/sql-database-with-management/modules/short-term-backup": corpusSQL,
	"user_submitted/301/sql-database-with-management/modules/sql-database":      corpusSQL,
	"user_submitted/301/sql-database-with-management/modules/sql-firewall-rule": {"sqlFirewallRule": map[string]any{
		"name": "r", "startIpAddress": "0.0.0.0", "endIpAddress": "0.0.0.0",
	}},
	"user_submitted/301/sql-database-with-management/modules/sql-logical-server": {"sqlLogicalServer": corpusServer},
	"user_submitted/101/deployment-script-with-storage/main":                     {"subId": "0b1f3b2e-0000-0000-0000-000000000001"},
	"user_submitted/101/sqlmi-new-vnet/main":                                     {"subnetName": "net/sub"},
	"user_submitted/201/web-app-asev2-create/main":                               {"subnetName": "net/sub"},
	"user_submitted/301/deployment-script-dev-environment/containergroups": {
		"storageId": "/subscriptions/s/resourceGroups/g/providers/Microsoft.Storage/storageAccounts/a",
	},
	"user_submitted/201/wvd-create-hostpool/modules/unmanagedDisks-customvhdvm": {
		"vmImageVhdUri": "https://account.blob.example.com/vhds/a.vhd",
	},
	"user_submitted/201/key-vault-secret-create/main": {"secretsObject": map[string]any{
		"secrets": []any{map[string]any{"secretName": "a", "secretValue": "b"}},
	}},
}

var corpusAccounts = []any{map[string]any{"name": "one", "location": "westus"}, map[string]any{"name": "two", "location": "eastus"}}

var (
	corpusAudit = map[string]any{
		"name": "logs", "auditLogs": true, "microsoftSupportOperationsAuditLogs": true, "subscriptionId": "s",
		"resourceGroupName": "g", "logs": []any{"a"}, "metrics": []any{"m"},
	}
	corpusScans = map[string]any{"enabled": true, "disabledRules": []any{}, "emailAddresses": []any{},
		"emailAccountAdmins": true, "vulnerabilityAssessments": map[string]any{
			"recurringScans": true, "emails": []any{}, "emailSubscriptionAdmins": true,
			"storageAccount": map[string]any{"name": "a", "resourceGroupName": "g", "containerName": "c"}}}
	corpusServer = map[string]any{"name": "server", "userName": "admin", "systemManagedIdentity": true,
		"publicNetworkAccess": "Enabled", "minimalTlsVersion": "1.2", "auditActionsAndGroups": []any{},
		"diagnosticLogsAndMetrics": corpusAudit, "azureDefender": corpusScans, "firewallRules": []any{}, "databases": []any{},
		"passwordFromKeyVault":              map[string]any{"subscriptionId": "s", "resourceGroupName": "g", "name": "v", "secretName": "n"},
		"azureActiveDirectoryAdministrator": map[string]any{"name": "n", "objectId": "o", "tenantId": "t"}, "tags": map[string]any{}}
	corpusSQL = map[string]any{"sqlDatabase": map[string]any{"name": "db", "skuName": "GP", "tier": "g", "status": "Online",
		"tags": map[string]any{}, "collation": "c", "dataMaxSize": 1, "hybridBenefit": false, "readReplicas": 0,
		"minimumCores": 1, "autoPauseDelay": 0, "zoneRedundant": false, "shortTermBackupRetention": 7,
		"longTermBackup": map[string]any{"enabled": false}, "dataEncryption": "Enabled", "azureDefender": corpusScans,
		"diagnosticLogsAndMetrics": corpusAudit, "auditActionsAndGroups": []any{}}}
)

// knownFailures maps the corpus files that do not expand to a part of the expected error. Each has a mistake,
// such as a loop that gives all its resources one name.
var knownFailures = map[string]string{
	"baselines/Loops_LF/main":                                     "appears twice in the template",
	"baselines/LoopsIndexed_LF/main":                              "appears twice in the template",
	"baselines/NestedResources_LF/main":                           "appears twice in the template",
	"baselines/Resources_CRLF/main":                               "appears twice in the template",
	"baselines/Modules_CRLF/main":                                 "the limit is 64",
	"baselines/Outputs_CRLF/main":                                 "must be of type string, got bool",
	"user_submitted/201/api-management-create-all-resources/main": "needs a name of 4 segments",
}

func expandFile(path, file string) (expansion, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	tpl, err := Parse(text)
	if err != nil {
		return nil, err
	}
	out := expansion{}
	return out, expand(tpl, corpusOptions(tpl, file), "", out)
}

// TestCorpusExpands checks that Bicep's compiled samples expand without error, and that the classic and
// symbolic forms of a file produce the same resources.
func TestCorpusExpands(t *testing.T) {
	root := bicepCheckout(t)
	base := "src/Bicep.Core.Samples/Files"
	for name, files := range map[string][]string{
		"baselines":      corpusFiles(t, root, base+"/baselines", regexp.MustCompile(`/main(\.symbolicnames)?\.json$`)),
		"user_submitted": corpusFiles(t, root, base+"/user_submitted", regexp.MustCompile(`\.json$`)),
	} {
		expanded, pairs := 0, 0
		forms := map[string]expansion{}
		for _, f := range files {
			rel, _ := filepath.Rel(root, f)
			rel = strings.TrimPrefix(filepath.ToSlash(rel), base+"/")
			text, err := os.ReadFile(f)
			if err != nil {
				t.Fatal(err)
			}
			var doc map[string]json.RawMessage
			if json.Unmarshal([]byte(strings.TrimPrefix(string(text), "\ufeff")), &doc) != nil || doc["resources"] == nil {
				continue // This is a data file, not a template.
			}
			stem := strings.TrimSuffix(strings.TrimSuffix(rel, ".json"), ".symbolicnames")
			got, err := expandFile(f, stem)
			if reason, differs := knownFailures[stem]; differs {
				if err == nil || !strings.Contains(err.Error(), reason) {
					t.Errorf("%s: got %v, want the known failure %q", rel, err, reason)
				}
				continue
			}
			if err != nil {
				t.Errorf("%s: unexpected error: %v", rel, err)
				continue
			}
			expanded++
			if other, ok := forms[stem]; ok {
				pairs++
				if diff := cmp.Diff(other, got); diff != "" {
					t.Errorf("%s: the two forms differ (-classic +symbolic):\n%s", stem, diff)
				}
			}
			forms[stem] = got
		}
		t.Logf("%s: %d files expand, %d pairs agree", name, expanded, pairs)
		if expanded == 0 {
			t.Errorf("%s: no files: is BICEP_CHECKOUT a checkout of github.com/Azure/bicep?", name)
		}
	}
}
