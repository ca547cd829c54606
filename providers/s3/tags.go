package s3

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"regexp"
	"strconv"
	"time"

	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/provider"
)

// Every resource has these tags in addition to [cloud.OwnerLabels].
const (
	// tagAccount holds the request's account, or its hash if it is not a valid value.
	//
	//radial:label on resources in an S3 store; by the provider
	tagAccount = "radial-account"
	// tagLocation holds the request's location, or its hash if it is not a valid value.
	//
	//radial:label on resources in an S3 store; by the provider
	tagLocation = "radial-location"
	// tagRequested holds the creation time of the request for which a resource was created, in Unix seconds.
	// Whether a resource predates a request thus depends only on the API server's clock. The store's own
	// timestamp is unreliable: some stores report a bucket's last modification instead.
	//
	//radial:label on resources in an S3 store; by the provider
	tagRequested = "radial-requested"
)

// These are the values of the purpose tag on IAM users.
const (
	purposeIdentity   = "identity"
	purposeCredential = "credential"
)

var validTagValue = regexp.MustCompile(`^[A-Za-z0-9+=._:/@-]([A-Za-z0-9 +=._:/@-]{0,198}[A-Za-z0-9+=._:/@-])?$`)

// tagValue returns text if it is a valid tag value, and its hash otherwise. Account and location names are
// free-form.
func tagValue(text string) string {
	if validTagValue.MatchString(text) {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return "sha256:" + hex.EncodeToString(sum[:])
}

// ownerTags returns the tags that identify a resource's owner.
func ownerTags(r provider.Request, purpose string) map[string]string {
	tags := cloud.OwnerLabels(r.Installation, r.Subject, purpose)
	if r.Subject.Service == "" {
		delete(tags, cloud.LabelService)
	}
	return tags
}

// resourceTags returns all tags of a new resource.
func resourceTags(r provider.Request, purpose string) map[string]string {
	t := ownerTags(r, purpose)
	t[tagAccount], t[tagLocation] = tagValue(r.Account), tagValue(r.Location)
	t[tagRequested] = strconv.FormatInt(r.CreatedAt.Unix(), 10)
	return t
}

// checkOwnership reports whether the tags name exactly this subject as owner, and whether they match the
// installation's current account and location.
func checkOwnership(have map[string]string, r provider.Request, purpose string) (owns, sameLocation bool) {
	actual := maps.Clone(have)
	maps.DeleteFunc(actual, func(k, _ string) bool {
		return k != cloud.LabelInstallation && k != cloud.LabelProject && k != cloud.LabelService && k != cloud.LabelPurpose
	})
	return maps.Equal(actual, ownerTags(r, purpose)), have[tagAccount] == tagValue(r.Account) && have[tagLocation] == tagValue(r.Location)
}

// creationInfo reports whether a resource was just created, and the request time in its tags.
func creationInfo(have map[string]string, created bool) provider.Thing {
	t := provider.Thing{Made: created}
	if s, err := strconv.ParseInt(have[tagRequested], 10, 64); err == nil {
		t.CreatedAt = time.Unix(s, 0)
	}
	return t
}
