//go:build !prebuilt

package main

import (
	"os"
	"runtime/debug"
	"time"
	_ "time/tzdata" // CronJobs name time zones, and the machine may have none

	"github.com/spf13/cobra"
	"k8s.io/component-base/cli"
	_ "k8s.io/component-base/logs/json/register"          // --logging-format=json
	_ "k8s.io/component-base/metrics/prometheus/clientgo" // as the upstream mains do
	_ "k8s.io/component-base/metrics/prometheus/version"
	"k8s.io/component-base/version"
	kubectl "k8s.io/kubectl/pkg/cmd"
	apiserver "k8s.io/kubernetes/cmd/kube-apiserver/app"
	controllermanager "k8s.io/kubernetes/cmd/kube-controller-manager/app"
	scheduler "k8s.io/kubernetes/cmd/kube-scheduler/app"

	"github.com/radial-project/radial/devcluster/internal/cluster"
	_ "github.com/radial-project/radial/internal/cli/delaygc" // Initializing the packages of all programs allocates much.
)

// upstream maps a program's name to its main. Each takes its arguments from os.Args, as it does
// upstream, with the program's own name first.
var upstream = map[string]func(args []string) int{
	"etcd":                    etcd,
	"kube-apiserver":          component(apiServerCommand),
	"kube-controller-manager": component(controllermanager.NewControllerManagerCommand),
	"kube-scheduler":          component(func() *cobra.Command { return scheduler.NewSchedulerCommand() }),
	"kubectl":                 component(kubectl.NewDefaultKubectlCommand),
}

// kubernetesRelease returns the version of the Kubernetes that is compiled into this program.
func kubernetesRelease() (cluster.Release, error) {
	return cluster.Release{Version: version.Get().GitVersion}, nil
}

// startupPeriod is how long the API server keeps the GOGC that it was started with, if it is asked to reset that.
const startupPeriod = 5 * time.Second

func apiServerCommand() *cobra.Command {
	if os.Getenv(cluster.StartupGCVariable) != "" {
		time.AfterFunc(startupPeriod, func() { debug.SetGCPercent(100) })
	}
	if os.Getenv(cluster.ResumedVariable) != "" {
		return resumedAPIServerCommand()
	}
	return apiserver.NewAPIServerCommand()
}

func component(command func() *cobra.Command) func([]string) int {
	return func([]string) int { return cli.Run(command()) }
}
