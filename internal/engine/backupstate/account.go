package backupstate

import (
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file deals with the Jobs that sign in to their bucket as a ServiceAccount.

// The script recipes/job.sh ends with these codes if it cannot sign in.
const (
	exitTokenRefused = 77
	exitNoToken      = 78
)

// account returns the ServiceAccount with which the Jobs sign in to their bucket, or "".
func (r Runs) account() string {
	pod := r.CronJob.Spec.JobTemplate.Spec.Template.Spec
	for _, container := range slices.Concat(pod.InitContainers, pod.Containers) {
		for _, variable := range container.Env {
			if variable.Name == "BUCKET_SERVICE_ACCOUNT" {
				return pod.ServiceAccountName
			}
		}
	}
	return ""
}

// judgeSignIn reports a failed Job that could not sign in.
func (d *decision) judgeSignIn(a activity, job *batchv1.Job, r Runs) {
	account := job.Spec.Template.Spec.ServiceAccountName
	for _, pod := range r.Pods {
		for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			ended := container.State.Terminated
			if ended == nil || !metav1.IsControlledBy(&pod, job) {
				continue
			}

			switch ended.ExitCode {
			case exitTokenRefused:
				d.report(a.failed, fmt.Sprintf("the last %s has failed: the token of the ServiceAccount %s was refused", a.noun, account),
					step{text: fmt.Sprintf("let its IAM role trust this cluster's issuer and system:serviceaccount:%s:%s", job.Namespace, account)})
			case exitNoToken:
				d.report(a.failed, fmt.Sprintf("the last %s has failed: the ServiceAccount %s has no IAM role", a.noun, account),
					suggest("run ", fmt.Sprintf("kubectl -n %s annotate serviceaccount %s eks.amazonaws.com/role-arn=ARN", job.Namespace, account)))
			}
		}
	}
}
