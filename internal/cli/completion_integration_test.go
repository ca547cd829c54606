//go:build integration

package cli_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestBashCompletesLiveNames(t *testing.T) {
	const library = "/usr/share/bash-completion/bash_completion"
	if _, err := os.Stat(library); err != nil {
		t.Skip("the package bash-completion is not installed")
	}
	s := newSession(t)
	s.createExtender("cache", "")
	bash := exec.Command("bash", "-c", `source `+library+`; source <(radial completion bash)
COMP_LINE='radial resource show extenders -g default ca'
COMP_WORDS=($COMP_LINE) COMP_CWORD=6 COMP_POINT=${#COMP_LINE}
__start_radial 2>/dev/null; echo "${COMPREPLY[@]}"`)
	bash.Env = s.command("").Env
	if out, err := bash.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != "cache" {
		t.Errorf("got %q (error: %v), want cache", out, err)
	}
}
