package tfstate

import "slices"

// awsScopes are the types whose attribute arn names what they have created. That does not hold for all types: the ARN of a topic's
// policy or of an event's target is an input.
var awsScopes = []string{
	"aws_cloudwatch_event_bus", "aws_cloudwatch_log_group", "aws_dynamodb_table", "aws_ecr_repository", "aws_efs_file_system",
	"aws_kinesis_firehose_delivery_stream", "aws_kinesis_stream", "aws_kms_key", "aws_lambda_function", "aws_msk_cluster",
	"aws_opensearch_domain", "aws_s3_bucket", "aws_secretsmanager_secret", "aws_sfn_state_machine", "aws_sns_topic", "aws_sqs_queue",
	"aws_ssm_parameter",
}

// googleScopes has what precedes the attribute id in the full resource name of a type.
var googleScopes = map[string]string{
	"google_bigquery_dataset":      "//bigquery.googleapis.com/",
	"google_pubsub_subscription":   "//pubsub.googleapis.com/",
	"google_pubsub_topic":          "//pubsub.googleapis.com/",
	"google_secret_manager_secret": "//secretmanager.googleapis.com/",
	"google_storage_bucket":        "//storage.googleapis.com/projects/_/buckets/",
}

// Scopes returns the resources in AWS and Google Cloud that a state's module has created, as the scopes of grants name them.
func (c Content) Scopes() (scopes []string) {
	c.eachManaged([]string{"aws", "google"}, func(resourceType string, a cloudAttributes) {
		if slices.Contains(awsScopes, resourceType) && a.ARN != "" {
			scopes = append(scopes, a.ARN)
		} else if prefix := googleScopes[resourceType]; prefix != "" && a.ID != "" {
			scopes = append(scopes, prefix+a.ID)
		}
	})
	return scopes
}
