package backup

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// options are the flags that all subcommands have, and the cluster that they select.
type options struct {
	factory    *cmdutil.Factory
	kubernetes cmdutil.KubernetesFlags
	filter     resolve.Filter
	location   backups.Location
	cluster    *backups.Cluster // set by connect
}

func (o *options) addFlags(c *cobra.Command) {
	o.kubernetes.Development = true
	o.kubernetes.Add(o.factory, c)
	o.factory.GroupFlag(c, &o.filter.Group, "resource group (default: search all groups)")
	flags := c.Flags()
	flags.StringVar(&o.location.Bucket, "bucket", "", "URL of an S3 bucket with the backups, as https://HOST/BUCKET[/PREFIX]")
	flags.StringVar(&o.location.Secret, "bucket-secret", "", "Secret with the keys accountName, accountKey and region of the bucket")
	flags.StringVar(&o.location.Image, "backup-image", "", "container image with rclone (default: the recipe's, or "+backups.DefaultImage+")")
	flags.StringVar(&o.location.Claim, "claim", "", "PersistentVolumeClaim with the backups")
}

func (o *options) addEnvironmentFlag(c *cobra.Command) {
	o.factory.EnvironmentFlag(c, &o.filter.Environment, "environment of the resource (default: the current one, or else all)")
}

func (o *options) addNamespaceFlag(c *cobra.Command) {
	o.kubernetes.AddNamespace(o.factory, c, "namespace of the claim or Secret, if no resource exists (default: the kubeconfig context's)")
}

// check is the PreRunE of all subcommands.
func (o *options) check(c *cobra.Command, args []string) error {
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
	case len(args) == 0 && o.filter.Environment != "":
		return exit.Usagef("--environment selects a resource: name one as TYPE NAME")
	case len(args) == 0 && !l.IsSet():
		return exit.Usagef("name a resource as TYPE NAME, or the place of the backups with --bucket or --claim")
	}
	return resolve.CheckTarget(c, args)
}

func (o *options) connect() error {
	o.kubernetes.PreferDevelopmentCluster(o.factory)
	clients, err := o.kubernetes.Clients("run the Jobs of backups in")
	if err == nil {
		o.cluster, err = backups.NewCluster(clients, o.factory.Term)
	}
	return err
}

// source is the resource whose backups a command uses.
type source struct {
	// name, group and resourceType are what the user named. Each may be empty if the resource does not exist.
	name, group  string
	resourceType resolve.Type
	// resource is nil if the resource does not exist, and server is then zero.
	resource *arm.Resource
	server   backups.Server

	namespace string
	location  backups.Location
	// namesakes are the resources that have the name of the deleted one in other environments. Their backups are not its own.
	namesakes []arm.Resource
}

// getResource returns the resource that the arguments name. The type is set even if the resource does not exist.
func getResource(ctx context.Context, cp *cmdutil.ControlPlane, f resolve.Filter, args []string) (*arm.Resource, resolve.Type, error) {
	id, t, err := cp.Names.Target(ctx, f, args)
	if err != nil {
		return nil, t, err
	}
	r, _, err := cp.API.Get(ctx, id, t.Version())
	return r, t, err
}

// existingSource returns the resource that the arguments name, which must exist.
func (o *options) existingSource(ctx context.Context, cp *cmdutil.ControlPlane, args []string) (source, error) {
	r, t, err := getResource(ctx, cp, o.filter, args)
	if err != nil {
		return source{}, err
	}
	return o.sourceOf(ctx, r, t)
}

func (o *options) sourceOf(ctx context.Context, r *arm.Resource, t resolve.Type) (source, error) {
	server, err := o.cluster.Server(ctx, r)
	if err != nil {
		return source{}, err
	}
	s := source{name: r.Name, resourceType: t, resource: r, server: server, namespace: server.Namespace()}
	if s.location = server.Location(o.location); !s.location.IsSet() {
		return s, core.Errorf(core.CodeConflict, "%s has no place for backups: use --bucket or --claim, "+
			"or set its recipe's parameter backupBucket, backupClaim or backupSchedule", r.Name)
	}
	return s, nil
}

// findSource returns the resource that the arguments name, if any. If the flags name a location, it may have been deleted.
func (o *options) findSource(ctx context.Context, args []string) (s source, err error) {
	if len(args) > 0 {
		cp, err := o.factory.Connect()
		if err != nil {
			return s, err
		}
		r, t, err := getResource(ctx, cp, o.filter, args)
		switch {
		case err == nil:
			return o.sourceOf(ctx, r, t)
		case !core.IsCode(err, core.CodeNotFound) || t.Name == "":
			return s, err
		case !o.location.IsSet():
			return s, fmt.Errorf("%w; if it was deleted, name the place of its backups with --bucket or --claim", err)
		}
		s.name, s.resourceType = args[len(args)-1], t
		if o.filter.Environment != "" {
			if s.namesakes, err = cp.API.Named(ctx, resolve.Plane.Resource(t.Name, "").String(), t.Version(), s.name); err != nil {
				return s, err
			}
		}
	}
	s.group, s.location = o.filter.Group, o.location
	if len(args) == 1 {
		s.name, s.group = ui.NameFromID(args[0]), ui.GroupFromID(args[0])
	}
	s.namespace, err = o.kubernetes.SelectedNamespace()
	return s, err
}

// list returns the backups of the source, or those of a server if one is named.
func (o *options) list(ctx context.Context, s source, server string) ([]backups.Backup, error) {
	if server == "" && s.resource != nil {
		server = s.server.Name()
	}
	all, err := o.cluster.List(ctx, s.namespace, s.location, server)
	if server != "" {
		return all, err
	}
	return slices.DeleteFunc(all, func(b backups.Backup) bool {
		id, _ := core.ParseID(b.Resource) // A backup without a manifest matches no name.
		ofNamesake := slices.ContainsFunc(s.namesakes, func(r arm.Resource) bool { return strings.EqualFold(r.ID, b.Resource) })
		return ofNamesake || s.group != "" && !strings.EqualFold(id.Group(), s.group) ||
			s.name != "" && (!strings.EqualFold(id.Name(), s.name) || !strings.EqualFold(id.Type(), s.resourceType.Name))
	}), err
}
