package terraform

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyWhatAWSProtectsRefusesADestroy(t *testing.T) {
	for _, c := range []struct {
		resourceType, attributes string
		planned                  bool
		want                     string
	}{
		{"aws_db_instance", `{"deletion_protection": true, "arn": "arn:db"}`, true, "[x (arn:db)]"},
		{"aws_db_instance", `{"deletion_protection": false}`, true, "[]"},
		{"aws_db_instance", `{"deletion_protection": null}`, true, "[]"},
		{"aws_dynamodb_table", `{"deletion_protection_enabled": true}`, true, "[x]"},
		{"aws_s3_bucket", `{"bucket": "a"}`, false, "[]"},
		{"google_sql_database_instance", `{"deletion_protection": true}`, false, "[]"},
	} {
		state := fmt.Appendf(nil, `{"resources": [{"mode": "managed", "type": %q, "instances": [{"attributes": %s}]}]}`,
			c.resourceType, c.attributes)
		plan := fmt.Appendf(nil, `{"resource_changes": [{"address": "module.recipe.x", "mode": "managed", "type": %q,
			"change": {"actions": ["delete"], "before": %s}}]}`, c.resourceType, c.attributes)
		if planned, got := mayBeProtected(state), fmt.Sprint(protectedResources(plan)); planned != c.planned || got != c.want {
			t.Errorf("%s %s: got %t and %s, want %t and %s", c.resourceType, c.attributes, planned, got, c.planned, c.want)
		}
	}
}

func TestRefusalOfAWSDuringADestroyIsFinal(t *testing.T) {
	for problem, want := range map[string]core.Code{
		"deleting S3 Bucket (a): RequestID: 1, AccessDenied: with an explicit deny in a resource-based policy": core.CodeDeletionProtected,
		"deleting RDS DB Instance (a): RequestID: 1, please disable deletion protection and try again":         core.CodeDeletionProtected,
		"deleting S3 Bucket (a): RequestID: 1, BucketNotEmpty":                                                 core.CodeRecipeDeletion,
	} {
		if code, message := explain(core.CodeRecipeDeletion, []string{problem}); code != want || strings.Contains(message, "RequestID") {
			t.Errorf("%s: got %s: %s, want %s without the request's id", problem, code, message, want)
		}
	}
}
