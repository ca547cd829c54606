// Package portforward implements radial port-forward.
package portforward

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/localenv"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/subject"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

// forwarding is one forwarded port.
type forwarding struct {
	Address     string `json:"address"`
	Local       int    `json:"localPort"`
	Remote      int    `json:"remotePort"`
	Destination string `json:"destination"`
}

// NewCommand returns radial port-forward.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	o := subject.Selector{PreferMember: true}
	c := &cobra.Command{
		Use: "port-forward " + subject.Usage + " [[LOCAL:]REMOTE ...]", Args: cobra.MinimumNArgs(1),
		Short: "Forward local ports to a workload or a provisioned resource",
		Long: `Forward ports of 127.0.0.1 to a workload, or to the host of a provisioned resource such as a
database, until interrupted. Each connection goes to a pod that is ready, so the ports stay open
when pods are replaced.

` + subject.Help + `

Without ports, it forwards the port of the resource or the declared ports of the workload to the same
local ports. :REMOTE chooses a free local port. The command uses your own permissions in the cluster
of --kubeconfig and --kube-context, and refuses another cluster than the one that the subject runs in.`,
		Example: `  radial port-forward db -e staging
  radial port-forward deployment/web 8080:80 -n shop
  radial port-forward svc/web 8080:80 -n shop`,
		RunE: func(c *cobra.Command, args []string) error {
			args = joinTypeAndName(args)
			var ports []forwarding
			for _, arg := range args[1:] {
				p, err := parsePort(arg)
				if err != nil {
					return err
				}
				ports = append(ports, p)
			}
			return run(c.Context(), f, &o, args[0], ports)
		},
	}
	o.AddFlags(f, c, "p")
	o.NoFallback = true
	return c
}

// joinTypeAndName makes one argument of the first two if the second is no port, and the first may be a type.
func joinTypeAndName(args []string) []string {
	if len(args) < 2 || strings.Trim(args[1], "0123456789") == "" || strings.Contains(args[1], ":") {
		return args
	}
	if ref, err := resolve.Parse(args[0]); err != nil || ref.Type != "" && (ref.Kind != resolve.Member || strings.Contains(ref.Type, "/")) {
		return args
	}
	return append([]string{args[0] + "/" + args[1]}, args[2:]...)
}

func parsePort(arg string) (forwarding, error) {
	local, remote, both := strings.Cut(arg, ":")
	if !both {
		remote = local
	}
	l, localErr := strconv.ParseUint(cmp.Or(local, "0"), 10, 16)
	r, remoteErr := strconv.ParseUint(remote, 10, 16)
	if localErr != nil || remoteErr != nil || r == 0 {
		return forwarding{}, exit.Usagef("invalid port %.80q: must be REMOTE, LOCAL:REMOTE or :REMOTE, with numbers from 1 to 65535", arg)
	}
	return forwarding{Local: int(l), Remote: int(r)}, nil
}

func run(ctx context.Context, f *cmdutil.Factory, o *subject.Selector, arg string, ports []forwarding) error {
	s, err := pods.Open(ctx, f, o, arg)
	if err != nil {
		return err
	}
	d, err := destination(ctx, f, s)
	if err != nil {
		return err
	}
	chosen := len(ports) > 0
	for i := 0; !chosen && i < len(d.Ports); i++ {
		ports = append(ports, forwarding{Local: d.Ports[i], Remote: d.Ports[i]})
	}
	if len(ports) == 0 {
		return exit.Usagef("%s declares no port: name one, as in radial port-forward %s 8080", d.Name, arg)
	}
	running, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	forwarder, err := s.Forward(running, d, fail)
	if err != nil {
		return err
	}
	var text strings.Builder
	for i, p := range ports {
		if d.LacksPort(p.Remote) && len(d.Ports) > 0 {
			s.Notify(fmt.Sprintf("Warning: %s has no port %d, so its pod may not answer there. For its port %d, use %[2]d:%[3]d.",
				d.Name, p.Remote, d.Ports[0]))
		}
		local, err := forwarder.Listen(running, pods.Loopback, p.Local, p.Remote)
		if errors.Is(err, os.ErrPermission) && !chosen { // Only root may listen on a port such as 80.
			local, err = forwarder.Listen(running, pods.Loopback, 0, p.Remote)
		}
		if err != nil {
			return err
		}
		ports[i] = forwarding{Address: pods.Loopback, Local: local, Remote: p.Remote, Destination: d.Name}
		fmt.Fprintf(&text, "Forwarding %s:%d to port %d of %s.\n", pods.Loopback, local, p.Remote, d.Name)
	}
	if err := f.Term.Show(ui.View{Data: ports, Text: text.String()}); err != nil {
		return err
	}
	if <-running.Done(); ctx.Err() != nil {
		return nil
	}
	return context.Cause(running)
}

// destination returns the Service that is the subject or that a resource gives its clients as its host, or else the only workload.
func destination(ctx context.Context, f *cmdutil.Factory, s *pods.Subject) (pods.Destination, error) {
	if s.Resource.IsZero() && s.Owners[0].GetKind() == "Service" {
		return s.ToService(ctx, localenv.Host{Service: s.Owners[0].GetName(), Namespace: s.Owners[0].GetNamespace()})
	}
	values, err := connectionValues(ctx, f, s)
	if err != nil {
		return pods.Destination{}, err
	}
	for _, name := range []string{"host", "hostname", "server"} {
		if host, ok := localenv.ParseHost(core.StringAt(values, name), ""); ok && host.Certain {
			d, err := s.ToService(ctx, host)
			if port, _ := strconv.Atoi(connection.Text(values["port"])); slices.Contains(d.Ports, port) {
				d.Ports = []int{port}
			}
			return d, err
		}
	}
	w, err := s.Workload()
	if err != nil {
		return pods.Destination{}, err
	}
	return pods.ToWorkload(w), nil
}

// connectionValues returns the public connection data of a resource. It returns nil for a resource without pods, because only pods show
// that the host is in the user's cluster.
func connectionValues(ctx context.Context, f *cmdutil.Factory, s *pods.Subject) (map[string]any, error) {
	if s.Resource.IsZero() || len(s.Owners) == 0 {
		return nil, nil
	}
	cp, err := f.Connect()
	if err != nil {
		return nil, err
	}
	r, err := cp.Names.Find(ctx, resolve.Filter{}, resolve.RefTo(s.Resource), resolve.Member)
	if err != nil {
		return nil, err
	}
	status, _ := r.Properties["status"].(map[string]any)
	computed, _ := status["computedValues"].(map[string]any)
	return connection.Values(r.Properties, computed, nil), nil
}
