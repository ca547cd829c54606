package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/signin"
	"github.com/radial-project/radial/internal/text/document"
)

var (
	keyPattern    = regexp.MustCompile(`^[[:print:]]+$`)
	regionPattern = regexp.MustCompile(`[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\.(?:vpce\.)?amazonaws\.`)
)

func bucketKeysFlag(c *cobra.Command, dir *string) {
	c.Flags().StringVar(dir, "bucket-keys", "",
		"`directory` with a bucket's files accountName, accountKey and region "+
			"(default: $RADIAL_BUCKET_KEYS, or else the role in $AWS_ROLE_ARN)")
	cmdutil.CompleteFiles(c, "bucket-keys")
}

func openBucket(f *cmdutil.Factory, location, keysDir string) (*bucket, error) {
	u, err := url.Parse(location)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.Host == "" || strings.Trim(u.Path, "/") == "" ||
		strings.ContainsAny(location, "@?#") {
		return nil, exit.Usagef("the address of a bucket must have the form https://HOST/BUCKET/PREFIX, without a key or a query")
	}

	name, prefix, _ := strings.Cut(strings.Trim(u.Path, "/")+"/", "/")
	endpoint := u.Scheme + "://" + u.Host
	b := &bucket{url: endpoint + "/" + url.PathEscape(name), name: name, prefix: prefix}
	keysDir = cmp.Or(keysDir, f.Getenv("RADIAL_BUCKET_KEYS"))
	switch {
	case keysDir != "":
		b.client, err = clientWithKeys(endpoint, keysDir)
		return b, err
	case f.Getenv("AWS_ROLE_ARN") != "" && f.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		b.client = clientWithRole(endpoint, f.Getenv)
		return b, nil
	}
	return nil, exit.Usagef("a bucket needs --bucket-keys, a directory with the files accountName, accountKey and region, " +
		"or the variables AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE")
}

func clientWithKeys(endpoint, dir string) (*s3.Client, error) {
	account, accountErr := readBucketKey(dir, "accountName", "")
	secret, secretErr := readBucketKey(dir, "accountKey", "")
	region, regionErr := readBucketKey(dir, "region", "us-east-1")
	if err := cmp.Or(accountErr, secretErr, regionErr); err != nil {
		return nil, exit.Usagef("cannot read the bucket's keys: %w; with the chart, they are in the Secret of backup.existingSecret", err)
	}

	return newS3Client(endpoint, region, func(context.Context) (aws.Credentials, error) {
		return aws.Credentials{AccessKeyID: account, SecretAccessKey: secret}, nil
	}), nil
}

// clientWithRole signs in with the token of a ServiceAccount. It never asks the node for its role, as the default chain of an SDK would.
func clientWithRole(endpoint string, getenv func(string) string) *s3.Client {
	region := cmp.Or(getenv("AWS_REGION"), "us-east-1")
	if match := regionPattern.FindStringSubmatch(endpoint); match != nil {
		region = match[1]
	}

	role := getenv("AWS_ROLE_ARN")
	token := func(context.Context, string) (string, error) { // The kubelet renews the file.
		content, err := os.ReadFile(getenv("AWS_WEB_IDENTITY_TOKEN_FILE"))
		if err != nil {
			return "", core.Errorf(core.CodeBadRequest, "cannot read the token of AWS_WEB_IDENTITY_TOKEN_FILE: %v", err)
		}
		return strings.TrimSpace(string(content)), nil
	}
	session := signin.New(signin.Options{STS: getenv("AWS_ENDPOINT_URL_STS")}).Session(
		cloudauth.Credential{Cloud: cloudauth.InAWS, Kind: arm.CredentialIRSA, Name: role, RoleARN: role},
		signin.Subject{Name: "radial-backup", Token: token})

	return newS3Client(endpoint, region, func(ctx context.Context) (aws.Credentials, error) {
		key, err := session.AWSKey(ctx, region)
		if err != nil {
			return aws.Credentials{}, signInError{err}
		}
		return aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret, SessionToken: key.SessionToken}, nil
	})
}

// readBucketKey reads a file as an editor saves it. The file is optional if there is a fallback.
func readBucketKey(dir, name, fallback string) (string, error) {
	path := filepath.Join(dir, name)
	content, err := os.ReadFile(path)
	if err != nil && (fallback == "" || !errors.Is(err, fs.ErrNotExist)) {
		return "", err
	}

	value, err := document.Line(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	if value = cmp.Or(strings.TrimSpace(value), fallback); !keyPattern.MatchString(value) {
		return "", fmt.Errorf("%s must be one line of ASCII text", path)
	}
	return value, nil
}
