package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/cli/localenv"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/core"
)

// The reasons why a Service gets no address of its own. They continue a warning about a variable.
var (
	errPortsInUse = errors.New("this machine has no loopback address at which its Service's ports are free and allowed. " +
		"Give the program the forwarded address above")
	errOwnPort = errors.New("its Service has a port of the workload, which the program may need on all addresses. " +
		"To reach it, use --take-ports and let the program listen on 127.0.0.1 or on another port")
)

// redirection redirects the hosts in a workload's variables to this machine.
type redirection struct {
	cluster   *pods.Cluster
	namespace string
	// ownPorts are those of the workload. The program takes its place, and so needs them for itself.
	ownPorts []int
	// takePorts means that the program needs ownPorts only on 127.0.0.1.
	takePorts bool
}

// apply forwards the hosts in the variables, and returns the variables with the local addresses. It warns of each address that
// the program cannot reach.
func (r redirection) apply(ctx context.Context, values map[string]string) (map[string]string, error) {
	ports, addresses, reasons := localenv.Ports{}, localenv.Addresses{}, map[string]error{}
	for _, host := range localenv.Hosts(values, r.namespace) {
		d, found, err := r.findService(ctx, host)
		if err != nil {
			return nil, err
		} else if !found {
			continue
		}
		if names := localenv.Bare(values, r.namespace, host); len(names) > 0 && len(d.Ports) > 0 {
			if addresses[host], err = r.chooseAddress(d.Ports, canListen); err != nil {
				for _, name := range names {
					reasons[name] = err
				}
			}
		}
		if ports[host], err = r.forward(ctx, d, addresses[host]); err != nil {
			return nil, err
		}
	}
	rewritten, unclear := localenv.Rewrite(values, r.namespace, ports, addresses)
	for _, name := range unclear {
		if reason := reasons[name]; reason != nil {
			r.cluster.Notify(fmt.Sprintf("Warning: %s is not rewritten: it has no port, and %v.", name, reason))
		} else {
			r.cluster.Notify("Warning: " + name + " has a host of the cluster without a port of its Service, so it is not rewritten.")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if connection, ok := strings.CutSuffix(name, "_CONTAINER"); ok && strings.HasPrefix(values[name], "{") {
			r.cluster.Notify("Warning: " + connection + " leads to a container, but has no address to forward. Use radial port-forward, " +
				"or connect to the container's URL.")
		}
	}
	return rewritten, nil
}

// findService returns the Service that a host means, and reports whether there is one.
func (r redirection) findService(ctx context.Context, host localenv.Host) (pods.Destination, bool, error) {
	d, err := r.cluster.ToService(ctx, host)
	switch missing := core.IsCode(err, core.CodeNotFound); {
	case missing && host.Certain:
		r.cluster.Notify("Warning: " + err.Error() + ", so the variables with its name are not rewritten.")
		return d, false, nil
	case missing, core.IsCode(err, core.CodeForbidden) && !host.Certain && host.Namespace != r.namespace: // It is a name like example.com.
		return d, false, nil
	case core.IsCode(err, core.CodeForbidden) && host.Namespace != r.namespace:
		return d, false, core.Errorf(core.CodeForbidden, "the server is %s, in a namespace from which your kubeconfig may not forward ports: "+
			"run the client in a pod of namespace %s, or ask an administrator for permission to get services, to list and watch pods and "+
			"to create pods/portforward in namespace %s", d.Name, r.namespace, host.Namespace)
	}
	return d, err == nil, err
}

// endpoint is a local address with a port. An empty address means every local address.
type endpoint struct {
	address string
	port    int
}

// chooseAddress returns the first loopback address at which the ports of a Service can keep their numbers. Linux refuses a
// listener on all addresses while a single one has its port, so it asks the system whether the program could still start.
func (r redirection) chooseAddress(ports []int, canListen func(...endpoint) bool) (string, error) {
	var all []endpoint
	for _, port := range ports {
		if slices.Contains(r.ownPorts, port) {
			all = append(all, endpoint{port: port})
		}
	}
	for last := 1; last < 255; last++ {
		address := "127.0.0." + strconv.Itoa(last)
		var wanted []endpoint
		for _, port := range ports {
			wanted = append(wanted, endpoint{address, port})
		}
		switch {
		case address == pods.Loopback && len(all) > 0, !canListen(wanted...):
		case r.takePorts || canListen(append(wanted, all...)...):
			return address, nil
		default:
			return "", errOwnPort
		}
	}
	return "", errPortsInUse
}

// canListen reports whether the system allows listeners on all the endpoints at once. It accepts no connection.
func canListen(endpoints ...endpoint) bool {
	for _, e := range endpoints {
		listener, err := net.Listen("tcp", net.JoinHostPort(e.address, strconv.Itoa(e.port)))
		if err != nil {
			return false
		}
		defer listener.Close()
	}
	return true
}

// forward forwards all ports of a Service from 127.0.0.1, and returns the local ones. Unless address is empty, it also forwards
// them with their own numbers from there.
func (r redirection) forward(ctx context.Context, d pods.Destination, address string) (map[int]int, error) {
	forwarder, err := r.cluster.Forward(ctx, d, func(err error) { r.cluster.Notify("Warning: " + err.Error()) })
	if err != nil {
		return nil, err
	}
	local := map[int]int{}
	for _, port := range d.Ports {
		var endpoints []endpoint
		if address != "" {
			endpoints = append(endpoints, endpoint{address, port})
		}
		if address != pods.Loopback {
			endpoints = append(endpoints, endpoint{address: pods.Loopback})
		}
		for _, e := range endpoints { // The last one is that of 127.0.0.1.
			if local[port], err = forwarder.Listen(ctx, e.address, e.port, port); err != nil {
				return nil, err
			}
			r.cluster.Notify(fmt.Sprintf("Forwarding %s:%d to port %d of %s.", e.address, local[port], port, d.Name))
		}
	}
	return local, nil
}
