// Package operator runs the services of projects, requests their cloud resources
// from the installation's provider, and summarizes the responses in their status.
//
// There are four controllers:
//   - service.go reconciles the workload and cloud requests of an AnkkaService.
//   - project.go reconciles the cloud requests of an AnkkaProject.
//   - workload.go binds adopted Deployments to cloud identities.
//   - credential.go tracks the pods that may still use a replaced credential.
//
// Decisions are pure functions of the observed objects and the time. requests.go builds cloud requests,
// request_state.go evaluates one response, service_summary.go and project_summary.go combine the responses, and
// render.go builds the workload. apply.go applies the resulting objects.
//
// The operator has no cloud permissions and no cloud-specific code. It uses six provider-neutral request kinds
// and copies the provider's outputs. It never reads a Secret, and no failed or missing response makes it stop
// running instances.
//
// Responses trigger reconciles through watches, and a time-dependent status is requeued for the moment at which
// it changes. Only the credential controller polls.
package operator
