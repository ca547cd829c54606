// Package addon provides two add-ons: a default StorageClass with its provisioner, and DNS for the real node. Both run
// in the supervisor's process and need no image.
package addon

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"
)

const (
	serviceZone   = ".svc.cluster.local."
	dnsWorkers    = 8
	lookupTimeout = 4 * time.Second
	ttlSeconds    = 5
	// maxAddresses keeps an answer for the longest name within the 512 bytes that every client reads over UDP.
	maxAddresses = 15
)

var errNoSuchName = errors.New("no such name")

// ServeDNS answers queries for the IPv4 addresses of Services until ctx is done, and then closes conn. It calls
// the API server for every query, so a Service resolves as soon as it exists. No query is forwarded.
func ServeDNS(ctx context.Context, conn net.PacketConn, client kubernetes.Interface) {
	context.AfterFunc(ctx, func() { conn.Close() })
	var workers sync.WaitGroup
	for range dnsWorkers {
		workers.Go(func() {
			packet := make([]byte, 4096)
			for {
				n, from, err := conn.ReadFrom(packet)
				if err != nil {
					return
				}
				if reply, err := buildReply(ctx, client, packet[:n]); err == nil {
					_, _ = conn.WriteTo(reply, from) // Clients retry if a reply is lost.
				}
			}
		})
	}
	workers.Wait()
}

// buildReply returns the reply to one packet, or an error if the packet is not a query.
func buildReply(ctx context.Context, client kubernetes.Interface, packet []byte) ([]byte, error) {
	var query dnsmessage.Message
	if err := query.Unpack(packet); err != nil {
		return nil, err
	}
	if query.Response || len(query.Questions) != 1 {
		return nil, errors.New("not a query with one question")
	}
	question := query.Questions[0]
	reply := dnsmessage.Message{Questions: query.Questions, Header: dnsmessage.Header{
		ID: query.ID, Response: true, Authoritative: true, RecursionDesired: query.RecursionDesired, RecursionAvailable: true,
	}}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addresses, err := lookup(ctx, client, question.Name.String())
	switch {
	case errors.Is(err, errNoSuchName), apierrors.IsNotFound(err):
		reply.RCode = dnsmessage.RCodeNameError
	case err != nil:
		reply.RCode = dnsmessage.RCodeServerFailure
	case question.Type == dnsmessage.TypeA:
		header := dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET, TTL: ttlSeconds}
		for _, address := range addresses[:min(len(addresses), maxAddresses)] {
			if ip, err := netip.ParseAddr(address); err == nil && ip.Is4() {
				reply.Answers = append(reply.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: ip.As4()}})
			}
		}
	}
	return reply.Pack()
}

// lookup resolves [HOST.]SERVICE.NAMESPACE.svc.cluster.local.
func lookup(ctx context.Context, client kubernetes.Interface, name string) ([]string, error) {
	name, inZone := strings.CutSuffix(strings.ToLower(name), serviceZone)
	labels := strings.Split(name, ".")
	host := ""
	if len(labels) == 3 {
		host, labels = labels[0], labels[1:]
	}
	if !inZone || len(labels) != 2 || len(validation.IsDNS1123Subdomain(name)) > 0 {
		return nil, errNoSuchName
	}
	service, err := client.CoreV1().Services(labels[1]).Get(ctx, labels[0], metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	if ip := service.Spec.ClusterIP; host == "" && ip != "" && ip != corev1.ClusterIPNone {
		return service.Spec.ClusterIPs, nil
	}
	list, err := client.DiscoveryV1().EndpointSlices(service.Namespace).List(ctx,
		metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=" + service.Name})
	if err != nil {
		return nil, err
	}
	var addresses []string
	for _, slice := range list.Items {
		for _, e := range slice.Endpoints {
			if ptr.Deref(e.Conditions.Ready, true) && (host == "" || host == ptr.Deref(e.Hostname, "")) {
				addresses = append(addresses, e.Addresses...)
			}
		}
	}
	if len(addresses) == 0 {
		return nil, errNoSuchName
	}
	return addresses, nil
}
