package container

import "encoding/json"

// The types in this file cover the parts of the 2023-10-01-preview API that rendering uses.

type properties struct {
	Connections   map[string]connectionSpec `json:"connections"`
	Container     *container                `json:"container"`
	Extensions    []extensionSpec           `json:"extensions"`
	Identity      *identitySpec             `json:"identity"`
	Resources     []struct{ ID string }     `json:"resources"`
	RestartPolicy string                    `json:"restartPolicy"`
	Recipe        map[string]any            `json:"recipe"`
	Runtimes      struct {
		Kubernetes struct {
			// Base holds the YAML manifests on top of which the container is rendered.
			Base string `json:"base"`
			// Pod is a strategic merge patch of the pod's spec.
			Pod json.RawMessage `json:"pod"`
		} `json:"kubernetes"`
		ACI map[string]any `json:"aci"`
	} `json:"runtimes"`
}

type connectionSpec struct {
	Source                string `json:"source"`
	DisableDefaultEnvVars bool   `json:"disableDefaultEnvVars"`
}

type container struct {
	Image           string              `json:"image"`
	ImagePullPolicy string              `json:"imagePullPolicy"`
	Command         []string            `json:"command"`
	Args            []string            `json:"args"`
	WorkingDir      string              `json:"workingDir"`
	Env             map[string]variable `json:"env"`
	Ports           map[string]port     `json:"ports"`
	ReadinessProbe  *probe              `json:"readinessProbe"`
	LivenessProbe   *probe              `json:"livenessProbe"`
	Volumes         map[string]volume   `json:"volumes"`
}

type variable struct {
	Value     *string `json:"value"`
	ValueFrom *struct {
		SecretRef *struct {
			// Source is the name of a Secret in the namespace, or the ID of a secret store.
			Source string `json:"source"`
			Key    string `json:"key"`
		} `json:"secretRef"`
	} `json:"valueFrom"`
}

type port struct {
	ContainerPort int32  `json:"containerPort"`
	Port          int32  `json:"port"`
	Protocol      string `json:"protocol"`
	Scheme        string `json:"scheme"`
}

type probe struct {
	Kind          string            `json:"kind"`
	ContainerPort int32             `json:"containerPort"`
	Path          string            `json:"path"`
	Headers       map[string]string `json:"headers"`
	Command       string            `json:"command"`
	// The API allows fractions in these fields, but Kubernetes does not.
	InitialDelaySeconds *float64 `json:"initialDelaySeconds"`
	FailureThreshold    *float64 `json:"failureThreshold"`
	PeriodSeconds       *float64 `json:"periodSeconds"`
	TimeoutSeconds      *float64 `json:"timeoutSeconds"`
}

type volume struct {
	Kind         string `json:"kind"`
	MountPath    string `json:"mountPath"`
	ManagedStore string `json:"managedStore"`
}

// Kinds of extensions.
const (
	extensionScaling  = "manualScaling"
	extensionDapr     = "daprSidecar"
	extensionMetadata = "kubernetesMetadata"
)

type extensionSpec struct {
	Kind        string            `json:"kind"`
	Replicas    *int32            `json:"replicas"`
	AppID       string            `json:"appId"`
	AppPort     int32             `json:"appPort"`
	Config      string            `json:"config"`
	Protocol    string            `json:"protocol"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	Namespace   string            `json:"namespace"`
}

// The supported identity kinds, besides that of Azure.
const (
	identityNone           = "undefined"
	identitySystemAssigned = "systemAssigned"
)

type identitySpec struct {
	Kind            string   `json:"kind"`
	OIDCIssuer      string   `json:"oidcIssuer"`
	Resource        string   `json:"resource"`
	ManagedIdentity []string `json:"managedIdentity"`
}
