package credential

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/signin"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// field is a property of a kind of credential. The patterns are strict, because the values become parts of URLs and variables.
type field struct {
	name     string
	pattern  func() *regexp.Regexp
	form     string
	optional bool
}

var (
	credentialName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9-]{0,62}$`)
	oneLine        = lazyregexp.New(`^[^\x00-\x1f\x7f]{1,1000}$`)

	tenantID = field{"tenantId", lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9.-]{0,252}$`), "the ID or the domain of a tenant", false}
	clientID = field{"clientId", lazyregexp.New(`^[\w.-]{1,128}$`), "the client ID of an application or a managed identity", false}
)

// fieldsOf returns the properties of each kind of credential of a cloud.
func fieldsOf(cloud cloudauth.Cloud) map[string][]field {
	switch cloud {
	case cloudauth.InAzure:
		return map[string][]field{
			arm.CredentialWorkloadIdentity: {tenantID, clientID},
			arm.CredentialServicePrincipal: {tenantID, clientID, {"clientSecret", oneLine, "one line", false}},
		}
	case cloudauth.InAWS:
		return map[string][]field{
			arm.CredentialIRSA: {{"roleARN", roleARN, "an ARN such as arn:aws:iam::123456789012:role/NAME", false}},
			arm.CredentialAccessKey: {
				{"accessKeyId", clientID.pattern, "the ID of an access key", false}, {"secretAccessKey", oneLine, "one line", false},
			},
		}
	}
	return map[string][]field{
		arm.CredentialWorkloadIdentityFederation: {
			{"provider", poolProvider, "projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME", false},
			{"serviceAccount", serviceAccount, "an address such as NAME@PROJECT.iam.gserviceaccount.com", true},
		},
		arm.CredentialServiceAccountKey: {{"serviceAccountKey", jsonObject, "the JSON key of a service account", false}},
	}
}

var (
	roleARN        = lazyregexp.New(`^arn:aws[a-z-]*:iam::\d{12}:role/[\w+=,.@/-]{1,600}$`)
	poolProvider   = lazyregexp.New(`^projects/\d+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$`)
	serviceAccount = lazyregexp.New(`^[a-z0-9-]+@[a-z0-9.-]+\.gserviceaccount\.com$`)
	jsonObject     = lazyregexp.New(`^\s*\{`)
)

// serverFields are ignored in a request, so that a client can send back what it has read.
var serverFields = []string{"kind", "storage", "cloud", "issuer", "audience", "grants", "provisioningState"}

func invalid(property, format string, args ...any) error {
	return core.Errorf(core.CodeInvalidContent, format, args...).WithTarget("properties." + property)
}

// parse returns the credential in the properties of a request. Its errors quote no value, because a key may have been entered
// in the wrong place.
func parse(cloud cloudauth.Cloud, properties map[string]any) (c cloudauth.Credential, err error) {
	kind, _ := properties["kind"].(string)
	kinds := fieldsOf(cloud)
	fields, known := kinds[kind]
	if !known {
		return c, invalid("kind", "the kind of a credential for %s must be %s", cloud.Title(),
			strings.Join(slices.Sorted(maps.Keys(kinds)), " or "))
	}
	if storage := core.StringAt(properties, "storage", "kind"); storage != "" && storage != "Internal" {
		return c, invalid("storage.kind", "storage.kind must be Internal: keys are encrypted in Radial's database")
	}
	values := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		i := slices.IndexFunc(fields, func(f field) bool { return strings.EqualFold(f.name, name) })
		text, isText := properties[name].(string)
		switch {
		case properties[name] == nil, isText && text == "", slices.Contains(serverFields, name):
		case i < 0 && !(kind == arm.CredentialServiceAccountKey && name == "serviceAccount"):
			return c, invalid("kind", "a credential of kind %s has no property %.40q: remove it", kind, name)
		case i < 0:
		case !fields[i].pattern().MatchString(text):
			return c, invalid(fields[i].name, "%s must be %s", fields[i].name, fields[i].form)
		default:
			values[fields[i].name] = text
		}
	}
	for _, f := range fields {
		if values[f.name] == "" && !f.optional {
			return c, invalid(f.name, "a credential of kind %s needs %s", kind, f.name)
		}
	}
	return credentialOf(cloud, kind, values)
}

// credentialOf returns the credential with valid values.
func credentialOf(cloud cloudauth.Cloud, kind string, values map[string]string) (c cloudauth.Credential, _ error) {
	raw, err := json.Marshal(values)
	if err == nil {
		err = json.Unmarshal(raw, &c)
	}
	c.Cloud, c.Kind, c.Key = cloud, kind, values["clientSecret"]+values["secretAccessKey"]+values["serviceAccountKey"]
	if kind == arm.CredentialServiceAccountKey {
		key, ok := signin.ParseGoogleKey(c.Key)
		if !ok {
			return c, invalid("serviceAccountKey", "serviceAccountKey must be the JSON key of a service account, with the type service_account")
		}
		c.ServiceAccount = key.Email
	}
	return c, err
}
