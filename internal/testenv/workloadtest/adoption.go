package workloadtest

import (
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

const (
	notReconciled = "error ControllerInactive[NotReconciled:web]"
	// quoted is how the controller quotes the Recipe db.
	quoted = "connection db: Recipe db is not Ready: " + RecipeMessage
)

var inactiveController = Root{"ControllerInactive", "Controller radial-controller", "", "radial doctor"}

// blocked returns the case of a new Deployment that the controller holds, with a status that is not Ready.
func blocked(name, annotations string, r report, root Root, findings string, others ...string) Case {
	c := Case{Name: name, annotations: annotations + ", " + held, spec: "paused: true", status: replicas(0, 0, 0), report: r, others: others,
		State: progressing, Reason: workload.Reason(r.reason), Stage: workload.InAdoption, Root: root, Findings: findings}
	if r.phrase == radapp.PhraseFailed {
		c.State = failed
	}
	return c
}

func waits(reason, message string, blockedBy ...radapp.BlockingRecipe) report {
	return report{phrase: radapp.PhraseWaiting, reason: reason, message: message, blockedBy: blockedBy}
}

func rejects(reason, message string, blockedBy ...radapp.BlockingRecipe) report {
	return report{phrase: radapp.PhraseFailed, reason: reason, message: message, blockedBy: blockedBy}
}

func blocker(connection, recipe, reason string) radapp.BlockingRecipe {
	return radapp.BlockingRecipe{Connection: connection, Recipe: recipe, Reason: reason}
}

var adoptionCases = []Case{
	{Name: "a workload that the controller has not seen", status: replicas(1, 1, 1), report: report{absent: true},
		State: progressing, Reason: "NotReconciled", Stage: workload.InAdoption, Root: inactiveController, Findings: notReconciled},
	{Name: "a workload that has changed since the controller saw it", status: replicas(1, 1, 1), report: report{stale: true},
		State: progressing, Reason: "NotReconciled", Stage: workload.InAdoption, Root: inactiveController, Findings: notReconciled},
	{Name: "a workload that has changed since the controller rejected it", status: replicas(1, 1, 1),
		report: report{stale: true, phrase: radapp.PhraseFailed, reason: radapp.ReasonEnvironmentRefused},
		State:  progressing, Reason: "NotReconciled", Stage: workload.InAdoption, Root: inactiveController, Findings: notReconciled},
	{Name: "a workload that is about to be released", annotations: enabled + ", " + held, spec: "paused: true", status: replicas(1, 1, 1),
		State: progressing, Reason: "NotReconciled", Stage: workload.InAdoption, Root: inactiveController, Findings: notReconciled},
	{Name: "a workload that has opted out", annotations: connected + ", radapp.io/enabled: 'False'", status: replicas(1, 1, 1),
		report: report{absent: true}, State: ready, Reason: "Ready"},
	{Name: "a workload that the control plane has rendered", status: replicas(1, 1, 1), report: report{absent: true},
		annotations: connected + ", radapp.io/resource-id: /planes/radius/local/resourceGroups/g/providers/Applications.Core/containers/web",
		State:       ready, Reason: "Ready"},
	{Name: "an annotation with a misspelled prefix", annotations: "radap.io/connection-db: db", status: replicas(1, 1, 1),
		report: report{absent: true}, State: ready, Reason: "Ready", Findings: "warning AnnotationIgnored:web",
		Root: Root{"AnnotationIgnored", "Deployment shop/web", "", "set radapp.io/connection-db"}},
	{Name: "an annotation with a misspelled name", annotations: "radapp.io/enabeld: 'true'", status: replicas(1, 1, 1),
		report: rejects("UnknownAnnotation", "unknown annotation radapp.io/enabeld"), State: failed, Reason: "UnknownAnnotation",
		Stage: workload.InAdoption, Root: Root{"UnknownAnnotation", "Deployment shop/web", "enabeld", "correct the annotation"},
		Findings: "error UnknownAnnotation:web"},
	blocked("an environment that does not exist", connected+", radapp.io/environment: mars", waits("EnvironmentNotFound", "it is missing"),
		Root{"EnvironmentNotFound", "Environment mars", "", "radial env create"}, "error EnvironmentNotFound[EnvironmentNotFound:web]"),
	blocked("a server that does not respond", connected, waits("ServerUnavailable", "the connection was refused"),
		Root{"ServerUnavailable", "Server radial-server", "refused", "radial doctor"}, "error ControllerDisconnected[ServerUnavailable:web]"),
	blocked("a list of containers that matches none", connected+", radapp.io/containers: side", rejects("NoSuchContainer", "none exists"),
		Root{"NoSuchContainer", "Deployment shop/web", "", "correct the annotation"}, "error NoSuchContainer:web"),
	{Name: "a Job that has completed without its connections", Kind: workload.Job, annotations: connected, status: jobComplete,
		report: rejects("JobImmutable", "it was created without connections"), State: failed, Reason: "JobImmutable",
		Stage: workload.InAdoption, Root: Root{"JobImmutable", "Job shop/web", "", "create it again"}, Findings: "error JobImmutable:web"},
	{Name: "a completed Job whose Recipe has since been deleted", Kind: workload.Job, annotations: connected, status: jobComplete,
		report: waits("RecipeNotFound", "it is missing", blocker("db", "shop/db", "RecipeNotFound")), State: ready, Reason: "Completed"},
}

func missingRecipe(name string) Case {
	return blocked(name, connected, waits("RecipeNotFound", "it is missing", blocker("db", "shop/db", "RecipeNotFound")),
		Root{"RecipeNotFound", "Recipe shop/db", "Connection db", "create the Recipe"}, "error RecipeNotFound:db[RecipeNotFound:web]")
}

// unreadyRecipe returns the case of a Deployment whose Recipe is not ready for a reason.
func unreadyRecipe(name, reason, next string) Case {
	return blocked(name, connected, waits("RecipeNotReady", quoted, blocker("db", "shop/db", "RecipeNotReady")),
		Root{reason, "Recipe shop/db", RecipeMessage, next}, "error "+reason+":db[RecipeNotReady:web]", recipe("name: db", reason))
}

const (
	twoConnections = "radapp.io/connection-cache: cache, " + connected
	oneInvalid     = connected + ", radapp.io/connection-queue: a/b/c"
)

// recipeCases are the workloads that wait for Recipes. An older status is one that does not name them in a field.
var recipeCases = []Case{
	unreadyRecipe("a Recipe of an unknown type", "ResourceTypeNotFound", "spec.type"),
	unreadyRecipe("a Recipe whose recipe is not registered", "RecipeNotFound", "radial recipe register"),
	unreadyRecipe("a Recipe whose values cannot be read", "ValuesUnavailable", "spec.valuesFrom or spec.parametersFrom"),
	unreadyRecipe("a Recipe whose Secret cannot be written", "SecretFailed", "spec.secretName"),
	unreadyRecipe("a Recipe that has failed", "ProvisioningFailed", "radial operation logs"),
	blocked("a Recipe that does not allow the namespace", "radapp.io/connection-db: payments/db",
		waits("RecipeNotFound", "it is missing", blocker("db", "payments/db", "RecipeNotFound")),
		Root{"RecipeNotFound", "Recipe payments/db", "", "allowedNamespaces"}, "error RecipeNotFound:web",
		recipe("name: db, namespace: payments", "")),
	blocked("one of two Recipes that does not exist", twoConnections,
		waits("RecipeNotFound", "it is missing", blocker("db", "shop/db", "RecipeNotFound")),
		Root{"RecipeNotFound", "Recipe shop/db", "", "create the Recipe"}, "error RecipeNotFound:db[RecipeNotFound:web]",
		recipe("name: cache", "")),
	blocked("an invalid connection beside a Recipe that has failed", oneInvalid,
		rejects("InvalidAnnotation", quoted+`; the value is "a/b/c"`, blocker("db", "shop/db", "RecipeNotReady")),
		Root{"InvalidAnnotation", "Deployment shop/web", "a/b/c", "correct the annotation"},
		"error InvalidAnnotation:web, error ProvisioningFailed:db", recipe("name: db", "ProvisioningFailed")),

	blocked("an older status about the only Recipe", connected, waits("RecipeNotFound", "it is missing"),
		Root{"RecipeNotFound", "Recipe shop/db", "", "create the Recipe"}, "error RecipeNotFound:db[RecipeNotFound:web]"),
	blocked("an older status about one of two Recipes that does not exist", twoConnections, waits("RecipeNotFound", "it is missing"),
		Root{"RecipeNotFound", "Recipe shop/db", "", "create the Recipe"}, "error RecipeNotFound:web", recipe("name: cache", "")),
	blocked("an older status about one of two Recipes that has failed", twoConnections, waits("RecipeNotReady", quoted),
		Root{"ProvisioningFailed", "Recipe shop/db", RecipeMessage, "radial operation logs"}, "error ProvisioningFailed:db[RecipeNotReady:web]",
		recipe("name: cache", ""), recipe("name: db", "ProvisioningFailed")),
	blocked("an older status about an invalid connection and a Recipe", oneInvalid, rejects("InvalidAnnotation", quoted),
		Root{"InvalidAnnotation", "Deployment shop/web", "", "correct the annotation"},
		"error InvalidAnnotation:web, error ProvisioningFailed:db", recipe("name: db", "ProvisioningFailed")),

	{Name: "pods that crash while their Recipe has failed", annotations: connected, status: replicas(1, 1, 0),
		others: []string{pod(crashing("Error")), recipe("name: db", "ProvisioningFailed")},
		State:  failed, Reason: "CrashLoopBackOff", Stage: workload.InPod, Findings: "error ProvisioningFailed:db, " + failing,
		Root: Root{"ProvisioningFailed", "Recipe shop/db", "0 of 1 pods are available, and", "radial operation logs"}},
}
