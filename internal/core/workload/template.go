package workload

// AnnotationDefaultContainer names the container of a pod that kubectl selects, which stands for the workload.
const AnnotationDefaultContainer = "kubectl.kubernetes.io/default-container"

// HasRevisions reports whether Kubernetes keeps the earlier pod templates of the workloads of a kind.
func HasRevisions(kind string) bool {
	k := KindNamed(kind)
	return k != nil && k.Runs == Continuously
}
