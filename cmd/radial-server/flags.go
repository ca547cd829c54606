package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/controlplane/access/auth/gateway"
	"github.com/radial-project/radial/internal/controlplane/access/relay"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	extensions "github.com/radial-project/radial/internal/engine/extension/registry"
	"github.com/radial-project/radial/internal/platform/config"
	"github.com/radial-project/radial/internal/platform/serving"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/address"
)

// options holds the settings from flags, environment variables and the configuration file.
type options struct {
	configFile         string
	developerMode      bool
	listen             string
	store              string
	storeAddress       address.Address // This is the parsed form of store.
	storeLock          *os.File        // This is set when the store is open; see address.LockOf.
	storeMark          string
	key                keyOptions
	retainClaims       []string
	kubeconfig         string
	cluster            string
	memberChart        string
	defaultEnvironment bool
	defaultGroup       bool
	keepData           bool
	members            []string
	clusterTimeout     time.Duration
	azureScopes        []string
	azureEndpoint      string
	clouds             cloudOptions
	readyFile          string
	logLevel           string
	logFormat          string
	api                bool
	workers            bool
	maxOperations      int
	lease              time.Duration
	fastTakeover       bool
	deadline           time.Duration
	recipeDeadline     time.Duration
	images             imageOptions
	requireSandbox     bool
	templateHosts      []string
	terraform          terraformOptions
	helm               helmOptions
	addresses          addressOptions
	operationRetention time.Duration
	recoveryWindow     *time.Duration
	auditRetention     time.Duration
	shutdownTimeout    time.Duration
	metricsListen      string
	metricsTokenFile   string
	limits             limits
	gateway            gateway.Flags
	extensions         extensions.Flags
	pprof              bool

	// cloud is not a flag: it has the installation's settings, and is zero without a provider.
	cloud cloud.Settings
}

func newCommand() *cobra.Command {
	var c options
	cmd := &cobra.Command{
		Use:   "radial-server",
		Short: "Run Radial's control plane: the API, its workers and its database",
		Long: `Radial-server is the control plane of Radial: the API, its workers and its database in one process.

By default it stores its data in one SQLite file. It runs recipes against the Kubernetes cluster in
--kubeconfig. It serves TLS and authenticates callers (--tls-…, --oidc-…, --authenticate-by-cluster).
Developer mode instead serves plain HTTP on loopback, without authentication, for local programs.

Every flag can also be set by an environment variable (RADIAL_ and the flag's name in upper case, with
"_" for "-": RADIAL_LISTEN for --listen) or in the --config file (in camel case, some in
sections: listen, log.level, workerServer.maxOperationConcurrency). Flags override the environment,
which overrides the file. An unknown setting or an invalid value prevents startup.

The API and the workers can run in separate processes that share a PostgreSQL database: --workers=false
serves only the API, and --api=false runs only the workers and the health endpoints.`,
		Example: `  radial-server --developer-mode --store radial.db --key-file key --kubeconfig ~/.kube/config

  For a simpler local setup, run: radial dev start`,
		Args:          cobra.NoArgs,
		Version:       core.Version,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := newSettings(cmd.Flags()).Load(os.Environ(), "config"); err != nil {
				return err
			}
			if err := c.validate(); err != nil {
				return err
			}
			log, err := config.Logger(c.logLevel, c.logFormat, os.Stderr)
			if err != nil {
				return err
			}
			return run(cmd.Context(), c, log)
		},
	}
	c.addFlags(cmd.Flags())
	cmd.AddCommand(newPrintKeyCommand())
	cmd.CompletionOptions.DisableDefaultCmd = true
	return cmd
}

// addFlags declares the flags in the order in which the help lists them.
func (c *options) addFlags(f *pflag.FlagSet) {
	f.SortFlags = false
	f.StringVar(&c.configFile, "config", "", "YAML configuration `file`")
	f.BoolVar(&c.developerMode, "developer-mode", false, "serve plain HTTP without authentication, on loopback only")
	f.StringVar(&c.listen, "listen", "127.0.0.1:8080", "`address` to listen on; port 0 selects a free port")
	f.StringVar(&c.store, "store", "radial.db",
		"`location` of Radial's database: a file or sqlite:FILE (created if missing), or postgres://… for multiple replicas")
	f.StringVar(&c.storeMark, "store-mark", "", "`name` of the cluster's StoreMark, which reveals an outdated or different store "+
		"and pauses; the chart and radial dev start set it to radial")
	c.key.addFlags(f)
	f.StringSliceVar(&c.retainClaims, "retain-claims", nil,
		"`PVCs` of the store and its backups, each as NAMESPACE/NAME, whose volumes get the reclaim policy Retain")
	f.StringVar(&c.kubeconfig, "kubeconfig", "", "kubeconfig `file` of the cluster that recipes run against; in a pod, defaults to "+
		"the pod's cluster; without a cluster, recipes that create Kubernetes objects fail")
	f.StringVar(&c.cluster, "cluster", core.LocalCluster, "`name` of that cluster in resource IDs")
	f.BoolVar(&c.defaultGroup, "default-group", false, "create the group default in a new store, also without --default-environment")
	f.BoolVar(&c.defaultEnvironment, "default-environment", false,
		"give a new store the default environment with the bundled recipes, unless --store-mark shows an earlier installation")
	f.BoolVar(&c.keepData, "keep-data", true,
		"let no edit destroy data; false turns that rule off in each new environment that does not say otherwise")
	c.addMemberFlags(f)
	f.StringSliceVar(&c.azureScopes, "azure-scopes", nil, "`ids` of the Azure subscriptions, groups or clusters that scopes of type "+
		"AzureResourceManager may reach with the server's own identity; * allows all that it can access; if empty, it is not used")
	f.StringVar(&c.azureEndpoint, "azure-endpoint", "",
		"`URL` of Azure Resource Manager, for a sovereign cloud (default https://management.azure.com)")
	c.clouds.addFlags(f)
	f.StringVar(&c.readyFile, "ready-file", "", "`file` to write the API's URL to once the server is ready")
	f.BoolVar(&c.api, "api", true, "serve the API; health endpoints are always served")
	f.BoolVar(&c.workers, "workers", true, "run the workers that execute operations")
	f.IntVar(&c.maxOperations, "max-operation-concurrency", worker.DefaultConcurrency, "maximum number of concurrent operations")
	f.DurationVar(&c.lease, "lease", worker.DefaultLease, "how long a worker's lease on an operation lasts without renewal")
	f.BoolVar(&c.fastTakeover, "fast-takeover", true,
		"let other replicas take over this process's operations 2s after its connection to PostgreSQL closes, before --lease has passed")
	f.DurationVar(&c.deadline, "operation-deadline", 24*time.Hour, "maximum duration of an operation")
	f.DurationVar(&c.recipeDeadline, "recipe-deadline", resource.DefaultRecipeDeadline, "maximum duration of a recipe run")
	f.BoolVar(&c.requireSandbox, "require-sandbox", true,
		"refuse to run build scripts, OpenTofu and Helm charts if the kernel cannot hide the server's files from them")
	f.StringSliceVar(&c.templateHosts, "template-hosts", nil, "`hosts` of registries and web servers that linked templates of "+
		"deployments may be fetched from; * allows any host (developer mode allows any host and local files)")
	c.images.addFlags(f)
	c.addresses.addFlags(f)
	c.terraform.addFlags(f)
	c.helm.addFlags(f)
	f.DurationVar(&c.operationRetention, "keep-operations", store.DefaultOperationRetention, "how long to retain finished operations")
	f.Func("recovery-window", "`time` for which environments that set none keep the volumes of deleted resources, such as 7d, or off "+
		"(default 7d)", func(text string) error {
		d, err := recoverywindow.Parse(text)
		c.recoveryWindow = &d
		return err
	})
	f.DurationVar(&c.auditRetention, "keep-audit", store.DefaultAuditRetention, "how long to retain audit records")
	f.DurationVar(&c.shutdownTimeout, "shutdown-timeout", 10*time.Second, "how long to wait for in-flight requests on shutdown")
	c.addTelemetryFlags(f)
	c.limits.addFlags(f)
	c.gateway.Add(f)
	c.extensions.Add(f)
}

func (c *options) addMemberFlags(f *pflag.FlagSet) {
	f.StringVar(&c.memberChart, "member-chart", "",
		"`reference` of the chart that radial cluster register prints, as oci://HOST/PATH:VERSION; a release's chart sets it to itself")
	f.StringSliceVar(&c.members, "member-cluster", nil,
		"additional cluster that templates may target, as `name=file` with its kubeconfig; may be repeated")
	f.DurationVar(&c.clusterTimeout, "cluster-timeout", relay.DefaultTimeout,
		"how long an operation waits for the controller of a registered cluster before it fails")
}

func (c *options) addTelemetryFlags(f *pflag.FlagSet) {
	f.StringVar(&c.logLevel, "log-level", "info", "minimum `level` to log: debug, info, warn or error")
	f.StringVar(&c.logFormat, "log-format", "text", "`format` of the log on standard error: text or json")
	f.StringVar(&c.metricsListen, "metrics-listen", "",
		"`address` for /metrics, /healthz and /readyz: plain HTTP on loopback, "+
			"otherwise TLS with the API's certificate; 0 disables it (default "+defaultMetricsAddress+", or a free port in developer mode)")
	f.StringVar(&c.metricsTokenFile, "metrics-token-file", "",
		"`file` with the bearer token that a scrape of /metrics requires to get the series that name resources and environments")
	f.BoolVar(&c.pprof, "pprof", false, "serve profiles under /debug/pprof/")
}

// newSettings maps the flags to environment variables and configuration file keys.
func newSettings(flags *pflag.FlagSet) *config.Settings {
	return config.New(flags, "RADIAL_").NotInFile("config").Ignore(isUnrelatedVariable).WithKeys(map[string]string{
		"max-operation-concurrency": "workerServer.maxOperationConcurrency",
		"lease":                     "workerServer.lease",
		"fast-takeover":             "workerServer.fastTakeover",
		"operation-deadline":        "workerServer.operationDeadline",
		"recipe-deadline":           "workerServer.recipeDeadline",
		"keep-operations":           "workerServer.keepOperations",
		"log-level":                 "log.level",
		"log-format":                "log.format",
	})
}

// isUnrelatedVariable reports whether a RADIAL_ environment variable is not meant for the server. Kubernetes
// injects such variables for every Service in the namespace, and Radial's other programs and tests have their
// own. The Bicep compiler reads its variables itself.
func isUnrelatedVariable(name string) bool {
	for _, mark := range []string{"_SERVICE_HOST", "_SERVICE_PORT", "_PORT_", "RADIAL_TEST_"} {
		if strings.Contains(name, mark) {
			return true
		}
	}
	if strings.HasSuffix(name, "_PORT") || strings.HasPrefix(name, "RADIAL_BICEP_") {
		return true
	}
	return strings.HasPrefix(name, "RADIAL_SERVER") || strings.HasPrefix(name, "RADIAL_PROVIDER_") || slices.Contains([]string{
		"RADIAL_BIN", "RADIAL_DIR", "RADIAL_NAMESPACE", "RADIAL_CONTEXT", "RADIAL_CONTEXTS", "RADIAL_LEADER_ELECT", "RADIAL_HEALTH_LISTEN",
		"RADIAL_FAULT", "RADIAL_SEED", "RADIAL_REAL_NODE", "RADIAL_REQUIRE_TOOLS", "RADIAL_TARGET_KUBECONFIG",
	}, name)
}

// validate checks the options and sets those that are derived from others. Errors name the offending flag.
func (c *options) validate() error {
	if err := c.gateway.Check(c.listen, c.developerMode, c.hasCluster()); err != nil {
		return err
	}
	if err := serving.CheckMetricsListen(c.metricsListen, c.developerMode); err != nil {
		return err
	}
	at, err := address.Parse(c.store)
	if err != nil {
		return fmt.Errorf("--store: %w", err)
	}
	c.storeAddress = at
	if err := c.key.validate(at); err != nil {
		return err
	}
	if !c.api && !c.workers {
		return fmt.Errorf("--api=false and --workers=false cannot be combined: enable at least one")
	}
	if c.cluster == "" {
		return fmt.Errorf("--cluster must not be empty: set a name for the --kubeconfig cluster, or use %q if it is the only one",
			core.LocalCluster)
	}
	if c.maxOperations < 1 {
		return fmt.Errorf("--max-operation-concurrency is %d: it must be at least 1", c.maxOperations)
	}
	if c.lease < time.Second {
		return fmt.Errorf("--lease is %s: it must be at least 1s", c.lease)
	}
	if c.deadline <= 0 {
		return fmt.Errorf("--operation-deadline is %s: it must be positive", c.deadline)
	}
	if c.clusterTimeout <= 0 {
		return fmt.Errorf("--cluster-timeout is %s: it must be positive", c.clusterTimeout)
	}
	if c.recipeDeadline <= 0 {
		return fmt.Errorf("--recipe-deadline is %s: it must be positive", c.recipeDeadline)
	}
	if c.operationRetention <= 0 {
		return fmt.Errorf("--keep-operations is %s: it must be positive so that clients can read an operation's result", c.operationRetention)
	}
	if err := c.addresses.parse(c.developerMode); err != nil {
		return err
	}
	if err := cmp.Or(c.terraform.check(), c.helm.check(), c.clouds.check(), c.clouds.loadAzureRoots()); err != nil {
		return err
	}
	if err := c.images.validate(); err != nil {
		return err
	}
	if err := c.extensions.Check(); err != nil {
		return err
	}
	if c.auditRetention <= 0 {
		return fmt.Errorf("--keep-audit is %s: it must be positive", c.auditRetention)
	}
	return nil
}

// hasCluster reports whether the server has a cluster, either from --kubeconfig or because it runs in a pod.
func (c *options) hasCluster() bool {
	return c.kubeconfig != "" || os.Getenv("KUBERNETES_SERVICE_HOST") != ""
}
