package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/localenv"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

// prepareForResource gives a program the connection data of a resource. Without a command, the program is the database's client.
func (o *options) prepareForResource(ctx context.Context, s *pods.Subject, p *program) error {
	r, c, err := o.readConnection(ctx, s.Resource)
	if err != nil {
		return err
	}
	redirect := redirection{cluster: s.Cluster, namespace: c.Namespace}
	login, err := c.Login()
	switch opensPrompt := len(p.command) == 0; {
	case opensPrompt && errors.Is(err, dbclient.ErrUnsupported):
		return exit.Usagef("%s has no prompt, because %v: name a program after --", r.Name, err)
	case opensPrompt && err != nil:
		return fmt.Errorf("cannot connect to %s: %w", r.Name, err)
	case opensPrompt:
		p.command = []string{login.Product.Programs[0]}
		if _, err := exec.LookPath(p.command[0]); err != nil {
			return fmt.Errorf("%s is not in your PATH: install the client of %s, or name another program after --",
				p.command[0], login.Product.Title)
		}
	}

	if login.Product != nil && slices.Contains(login.Product.Programs, filepath.Base(p.command[0])) {
		if err != nil { // The client would connect to its default server instead.
			return fmt.Errorf("cannot connect to %s: %w", r.Name, err)
		}
		s.Notify(fmt.Sprintf("Connecting to %s in environment %s.", r.Name, r.EnvironmentName()))
		return p.signIn(ctx, redirect, login)
	}

	if c.OnlyPassword {
		s.Notify("Warning: the variables lack the URL and the connection string, which no Secret of " + r.Name +
			" has. Give its Recipe a secretName without secretKeys.")
	}
	variables, collisions := connection.Merge(map[string]map[string]any{r.Name: c.Values})
	for _, collision := range collisions {
		s.Notify("Warning: " + collision.String() + ".")
	}
	p.variables, err = redirect.apply(ctx, variables)
	return err
}

func (o *options) readConnection(ctx context.Context, id core.ID) (r resolve.Resource, c backups.Connection, _ error) {
	cp, err := o.factory.Connect()
	if err != nil {
		return r, c, err
	}
	if r, err = cp.Names.Find(ctx, resolve.Filter{}, resolve.RefTo(id), resolve.Member); err != nil {
		return r, c, err
	}
	clients, err := o.Cluster.Clients("connect through")
	if err != nil {
		return r, c, err
	}
	cluster, err := backups.NewCluster(clients, cp.Term)
	if err != nil {
		return r, c, err
	}

	if c, err = cluster.Connection(ctx, cp, r); err != nil {
		return r, c, err
	}
	return r, c, o.checkEnvironment(r.Name, c.Namespace, func() ([]string, error) { return r.Environments, nil })
}

// signIn gives a login to a client program of its product, and forwards its port if the server is in the cluster.
func (p *program) signIn(ctx context.Context, r redirection, login dbclient.Login) (err error) {
	o := dbclient.InvocationOptions{Arguments: p.command[1:]}
	if o.LocalPort, err = r.forwardLogin(ctx, login); err != nil {
		return err
	}
	if roots := login.Roots(); roots != "" {
		if p.temporaryDir, err = os.MkdirTemp("", "radial-run-"); err != nil {
			return err
		}
		o.RootsFile = filepath.Join(p.temporaryDir, "roots.pem")
		if err := os.WriteFile(o.RootsFile, []byte(roots), 0o600); err != nil {
			return err
		}
	}

	invocation := login.Invoke(o)
	p.command, p.variables = slices.Concat(p.command[:1], invocation.Arguments), map[string]string{}
	for name, value := range invocation.Variables {
		if value == "" {
			p.unset = append(p.unset, name)
		} else {
			p.variables[name] = value
		}
	}
	return nil
}

// forwardLogin returns the local port that leads to the server of a login, or 0 if that is outside the cluster.
func (r redirection) forwardLogin(ctx context.Context, login dbclient.Login) (int, error) {
	name, port := login.Address()
	host, ok := localenv.ParseHost(name, r.namespace)
	if !ok {
		return 0, nil
	}
	d, found, err := r.findService(ctx, host)
	if !found {
		return 0, err
	}

	d.Ports = []int{port}
	local, err := r.forward(ctx, d, "")
	return local[port], err
}
