package tfstate

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestScopesAreOnlyWhatTheModuleCreated(t *testing.T) {
	var c Content
	err := json.Unmarshal([]byte(`{"resources":[
		{"mode":"managed","type":"aws_s3_bucket","instances":[{"attributes":{"arn":"arn:aws:s3:::made"}}]},
		{"mode":"data","type":"aws_s3_bucket","instances":[{"attributes":{"arn":"arn:aws:s3:::found"}}]},
		{"mode":"managed","type":"aws_sns_topic_policy","instances":[{"attributes":{"arn":"arn:aws:sns:r:123456789012:input"}}]},
		{"mode":"managed","type":"google_storage_bucket_iam_member","instances":[{"attributes":{"id":"input"}}]},
		{"mode":"managed","type":"google_storage_bucket","instances":[{"attributes":{"id":"made"}}]}]}`), &c)
	want := []string{"arn:aws:s3:::made", "//storage.googleapis.com/projects/_/buckets/made"}
	if got := c.Scopes(); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}
