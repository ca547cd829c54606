package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
)

// options are the flags that all subcommands have, and the cluster that they select.
type options struct {
	factory     *cmdutil.Factory
	kubernetes  cmdutil.KubernetesFlags
	filter      resolve.Filter
	location    backups.Location
	clientImage string
	cluster     *backups.Cluster // set by connect
}

func (o *options) addFlags(c *cobra.Command) {
	o.kubernetes.Development = true
	o.kubernetes.Add(o.factory, c)
	o.factory.FilterFlags(c, &o.filter)
	flags := c.Flags()
	flags.StringVar(&o.location.Bucket, "bucket", "", "URL of an S3 bucket with the backups, as https://HOST/BUCKET[/PREFIX]")
	flags.StringVar(&o.location.Secret, "bucket-secret", "", "Secret with the keys accountName, accountKey and region of the bucket")
	flags.StringVar(&o.location.Image, "backup-image", "", "container image with rclone (default: the recipe's, or "+backups.DefaultImage+")")
	flags.StringVar(&o.clientImage, "client-image", "", backups.ClientImageUsage)
	flags.StringVar(&o.location.Claim, "claim", "", "PersistentVolumeClaim with the backups")
}

func (o *options) addNamespaceFlag(c *cobra.Command) {
	o.kubernetes.AddNamespace(o.factory, c,
		"namespace of the resource or, if none exists, of the PVC or Secret (default for these: the kubeconfig context's)")
}

// check is the PreRunE of all subcommands.
func (o *options) check(c *cobra.Command, args []string) error {
	switch err := o.checkLocation(); {
	case err != nil:
		return err
	case len(args) == 0 && (o.filter.Environment != "" || o.filter.Application != ""):
		return exit.Usagef("--environment and --application select a resource: name one as TYPE NAME")
	case len(args) == 0 && !o.location.IsSet():
		return exit.Usagef("name a resource as TYPE NAME, or the place of the backups with --bucket or --claim")
	}
	o.filter.Namespace = o.kubernetes.Namespace
	return resolve.CheckArgs(c, args)
}

func (o *options) checkLocation() error {
	l := o.location
	if l.Bucket != "" {
		// The message omits the URL, which may contain a key.
		u, err := url.Parse(l.Bucket)
		if err != nil || !strings.HasPrefix(l.Bucket, "http") || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" ||
			strings.ContainsAny(l.Bucket, "@?") || strings.Trim(u.Path, "/") == "" {
			return exit.Usagef("--bucket must have the form https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, without keys")
		}
	}
	switch {
	case (l.Bucket == "") != (l.Secret == ""):
		return exit.Usagef("--bucket and --bucket-secret must be used together")
	case l.Bucket != "" && l.Claim != "":
		return exit.Usagef("--bucket and --claim cannot be used together")
	}
	return nil
}

func (o *options) connect() error {
	o.kubernetes.PreferDevelopmentCluster(o.factory)
	clients, err := o.kubernetes.Clients("run the Jobs of backups in")
	if err != nil {
		return err
	}
	if o.cluster, err = backups.NewCluster(clients, o.factory.Term); err != nil {
		return err
	}
	o.cluster.ClientImage = o.clientImage
	return nil
}

// source is the resource whose backups a command uses.
type source struct {
	// name, group and typeName are what the user named. Each may be empty if the resource does not exist.
	name, group, typeName string
	// resource is nil if the resource does not exist, and server is then zero.
	resource *resolve.Resource
	server   backups.Server
	// archive is set if CloudNativePG backs the resource up, and the flags name no other place.
	archive *backups.Archive

	namespace string
	location  backups.Location
	// namesakes are the existing resources with the name of the deleted one, and otherGroups are the groups of other environments. The backups
	// of both are excluded from those of the deleted resource.
	namesakes   []resolve.Resource
	otherGroups []string
}

// nameOf names a resource with its environment.
func nameOf(r resolve.Resource) string {
	if len(r.Environments) == 0 {
		return r.Name
	}
	return r.Name + " in environment " + r.EnvironmentName()
}

// existingSource connects to the cluster, and returns the resource that the arguments name.
func (o *options) existingSource(ctx context.Context, cp *cmdutil.ControlPlane, args []string) (source, error) {
	if err := o.connect(); err != nil {
		return source{}, err
	}
	r, err := cp.Names.Lookup(ctx, o.filter, args, resolve.Member)
	if err != nil {
		return source{}, err
	}
	return o.sourceOf(ctx, cp, r)
}

func (o *options) sourceOf(ctx context.Context, cp *cmdutil.ControlPlane, r resolve.Resource) (source, error) {
	if !o.location.IsSet() && backups.HasArchive(r.Resource) {
		return o.archiveOf(ctx, r)
	}
	server, err := o.cluster.Server(ctx, cp, r)
	if err != nil {
		return source{}, err
	}
	s := source{name: r.Name, typeName: r.Type, resource: &r, server: server, namespace: server.Namespace()}
	s.location = server.Location(o.location)
	switch {
	case s.location.IsSet():
		return s, nil
	case backups.IsCloudNativePG(r.Resource):
		return s, core.Errorf(core.CodeConflict, "%s has no place for backups: use --bucket or --claim, "+
			"or set its recipe's parameter backupBucket", r.Name)
	case server.IsBundled():
		return s, core.Errorf(core.CodeConflict, "%s has no place for backups: use --bucket or --claim, "+
			"or set its recipe's parameter backupBucket, backupClaim or backupSchedule", r.Name)
	}
	return s, core.Errorf(core.CodeConflict, "%s has no place for backups: use --bucket or --claim", r.Name)
}

// findSource returns the resource that the arguments name, if any. If the flags name a location, it may have been deleted.
func (o *options) findSource(ctx context.Context, filter resolve.Filter, args []string) (source, error) {
	s := source{group: filter.Group, location: o.location}
	if len(args) > 0 {
		cp, err := o.factory.Connect()
		if err != nil {
			return s, err
		}
		r, err := cp.Names.Lookup(ctx, filter, args, resolve.Member)
		missing, isMissing := errors.AsType[resolve.Missing](err)
		switch {
		case err == nil:
			return o.sourceOf(ctx, cp, r)
		case !isMissing:
			return s, err
		case !o.location.IsSet():
			return s, fmt.Errorf("%w; if it was deleted, name the place of its backups with --bucket or --claim", err)
		}
		ref, _ := resolve.Parse(args...) // The lookup has checked it.
		s.name, s.typeName, s.group, s.namesakes = ref.Name, ref.Type, cmp.Or(ref.ID.Group(), s.group), missing.Elsewhere
		if s.group == "" {
			if s.otherGroups, err = cp.Names.OtherGroups(ctx, filter); err != nil {
				return s, err
			}
		}
	}
	var err error
	s.namespace, err = o.kubernetes.SelectedNamespace()
	return s, err
}

// list returns the backups of the source, or those of a server if one is named.
func (o *options) list(ctx context.Context, s source, server string) ([]backups.Backup, error) {
	if s.archive != nil {
		return nil, nil // Its dumps are used only with --bucket.
	}
	if server == "" && s.resource != nil {
		server = s.server.Name()
	}
	all, err := o.cluster.List(ctx, s.namespace, s.location, server)
	if server != "" {
		return all, err
	}
	return slices.DeleteFunc(all, func(b backups.Backup) bool {
		id, _ := core.ParseID(b.Resource) // A backup without a manifest matches no name.
		ofNamesake := slices.ContainsFunc(s.namesakes, func(r resolve.Resource) bool { return r.ParsedID.Equal(id) })
		return ofNamesake || slices.Contains(s.otherGroups, strings.ToLower(id.Group())) ||
			s.group != "" && !strings.EqualFold(id.Group(), s.group) ||
			s.name != "" && !(resolve.Ref{Type: s.typeName, Name: s.name}).Matches(b.Resource)
	}), err
}
