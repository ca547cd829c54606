package azure

import (
	"context"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// kubelogin is the exec plug-in in the kubeconfigs of clusters that use Entra ID. It requests a token for the
// API server's application, which --server-id identifies.
const kubelogin = "kubelogin"

var applicationID = lazyregexp.New(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)

// serverID returns the application ID that a user passes to kubelogin, or "" if there is none.
func serverID(u *clientcmdapi.AuthInfo) string {
	if u == nil || u.Exec == nil || u.Exec.Command != kubelogin {
		return ""
	}
	for i, arg := range u.Exec.Args {
		id, ok := strings.CutPrefix(arg, "--server-id=")
		if arg == "--server-id" && i+1 < len(u.Exec.Args) {
			id, ok = u.Exec.Args[i+1], true
		}
		if ok && applicationID().MatchString(id) {
			return id
		}
	}
	return ""
}

// replaceKubelogin replaces the kubelogin plug-in in a kubeconfig with a token of the identity, without
// running the plug-in. Other kubeconfigs are returned unchanged.
func replaceKubelogin(ctx context.Context, as identity, kubeconfig []byte, scopeID string) ([]byte, error) {
	k, err := scope.LoadKubeconfig(kubeconfig)
	if err != nil || k.Contexts[k.CurrentContext] == nil {
		return kubeconfig, nil // ReadKubeconfig reports the error later.
	}
	user := k.Contexts[k.CurrentContext].AuthInfo
	id := serverID(k.AuthInfos[user])
	if id == "" {
		return kubeconfig, nil
	}
	token, err := as.Credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{id + "/.default"}})
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "the cluster %s requires Entra ID sign-in, but no token was issued: %s: "+
			"check %s and its tenant", scopeID, signInFailure(err), as).WithTarget(scopeID)
	}
	redact.Add(ctx, token.Token)
	k.AuthInfos = map[string]*clientcmdapi.AuthInfo{user: {Token: token.Token}}
	out, err := clientcmd.Write(*k)
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "the credentials of %s cannot be used: cannot encode their kubeconfig", scopeID).
			WithTarget(scopeID)
	}
	return out, nil
}
