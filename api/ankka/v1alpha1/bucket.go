package v1alpha1

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
)

const (
	maxBucket = 63
	digestLen = 8
	// backupSuffix cannot collide with a service's bucket name, which ends in a hexadecimal digest.
	backupSuffix = "-backup"

	// MaxNamePrefix is the maximum length of a bucket name prefix. It leaves one character each for the project
	// and service: 50+1+1+1+1+1+8 = 63.
	MaxNamePrefix = 50
)

// ValidateNamePrefix checks that prefix is a valid bucket name prefix.
func ValidateNamePrefix(prefix string) error {
	switch {
	case prefix == "":
		return errors.New("a name prefix is required")
	case len(prefix) > MaxNamePrefix:
		return fmt.Errorf("name prefix %s has %d characters; at most %d fit with the project, service and digest",
			printable(prefix), len(prefix), MaxNamePrefix)
	case prefix[0] == '-':
		return fmt.Errorf("name prefix %s starts with a hyphen", printable(prefix))
	}
	for i := range len(prefix) {
		c := prefix[i]
		if c != '-' && (c < 'a' || c > 'z') && (c < '0' || c > '9') {
			return fmt.Errorf("name prefix %s has a character that is not a-z, 0-9 or a hyphen", printable(prefix))
		}
	}
	return nil
}

// digest returns the first eight hexadecimal characters of the SHA-256 of text.
func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])[:digestLen]
}

// BucketName returns the name of a service's bucket: <prefix>-<project>-<service>-<digest>. To fit 63
// characters, first the service and then the project is truncated, to no less than one character each. The
// digest of <project>.<service> is never truncated, because the rest of the name is ambiguous.
//
// Every provider uses this rule, even if its cloud allows longer names.
func BucketName(prefix, project, service string) (string, error) {
	if err := errors.Join(ValidateNamePrefix(prefix), Subject{project, service}.Validate()); err != nil {
		return "", err
	}
	if service == "" {
		return "", errors.New("a service name is required for a service's bucket")
	}
	excess := len(prefix) + len(project) + len(service) + digestLen + 3 - maxBucket
	whole := project + "." + service
	service, excess = truncate(service, excess)
	project, _ = truncate(project, excess)
	return prefix + "-" + project + "-" + service + "-" + digest(whole), nil
}

// BackupBucketName returns the name of a project's backup bucket: <prefix>-<project>-<digest>-backup. To fit 63
// characters, first the project is truncated, to no less than one character, and then a prefix longer than 45.
// The digest is that of <project>.
func BackupBucketName(prefix, project string) (string, error) {
	if err := errors.Join(ValidateNamePrefix(prefix), ValidateProject(project)); err != nil {
		return "", err
	}
	excess := len(prefix) + len(project) + digestLen + len(backupSuffix) + 2 - maxBucket
	short, excess := truncate(project, excess)
	prefix, _ = truncate(prefix, excess)
	return prefix + "-" + short + "-" + digest(project) + backupSuffix, nil
}

// BucketNameFor returns the bucket name for a subject and purpose.
func BucketNameFor(prefix string, s Subject, purpose string) (string, error) {
	switch {
	case purpose == PurposeService && s.Service != "":
		return BucketName(prefix, s.Project, s.Service)
	case purpose == PurposeBackup && s.Service == "":
		return BackupBucketName(prefix, s.Project)
	}
	return "", fmt.Errorf("bucket purpose %s is not valid for %s", printable(purpose), printable(s.String()))
}

// truncate removes up to excess characters from the end of s, leaving at least one. It also returns the
// remaining excess.
func truncate(s string, excess int) (string, int) {
	n := min(max(excess, 0), len(s)-1)
	return s[:len(s)-n], excess - n
}
