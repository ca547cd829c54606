//go:build integration && slow

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

var (
	firstScreenCommand = regexp.MustCompile(`(?m)^  ([a-z]+(?: [a-z-]+)?)  +[A-Z]`)
	helpExample        = regexp.MustCompile(`(?m)^  radial (.*)$`)
	helpTemplate       = regexp.MustCompile(`(?s)  extension radius\n.*?\n\n`)
)

// TestHelpAloneLeadsThroughAnOrdinaryDay takes its commands and its template from the help.
func TestHelpAloneLeadsThroughAnOrdinaryDay(t *testing.T) {
	i := newInstallation(t)
	t.Chdir(t.TempDir())
	run := func(line string) string { return i.MustRun(t, strings.Fields(line)...) }
	examples := func(command string) (lines []string) {
		_, text, _ := strings.Cut(run(command+" --help"), "\nExamples:\n")
		for _, match := range helpExample.FindAllStringSubmatch(text, -1) {
			lines = append(lines, match[1])
		}
		return lines
	}
	forBlog := strings.NewReplacer("shop", "blog").Replace
	template := helpTemplate.FindString(run("stack apply --help"))
	for name, text := range map[string]string{"shop.bicep": template, "blog.bicep": forBlog(template)} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	daily := firstScreenCommand.FindAllStringSubmatch(run("--help"), -1)
	if len(daily) != 21 {
		t.Fatalf("found the commands %q on the first screen, want 21", daily)
	}
	run(examples("env create")[0])
	run(examples("stack what-if")[0])
	for _, line := range examples("stack apply") {
		run(line)
		run(forBlog(line))
	}
	for _, match := range daily {
		switch command := match[1]; command {
		case "validate":
			line, _, _ := strings.Cut(examples("catalog")[2], " > ")
			if err := os.WriteFile("redis.yaml", []byte(run(line)), 0o600); err != nil {
				t.Fatal(err)
			}
			run("validate redis.yaml -e production")
		case "run": // Its examples need a database's client. TestApplicationIsTheSubject runs the command.
		case "adopt", "backup", "resource copy", "resource rotate-password", "doctor": // Their examples need a chart's namespace.
		case "dashboard": // It opens a browser.
		case "plan": // Its examples follow at the end.
		default:
			t.Logf("radial %s\n%s", examples(command)[0], run(examples(command)[0]))
		}
	}
	for _, application := range []string{"shop -e staging", "blog -e staging", "blog -e production"} {
		run("wait app/" + application)
	}

	i.Kubectl(t, "", "set", "image", "deployment/shop-web", "web=nginx:hotfix", "-n", "production")
	wait.For(t, "the drift", func() error {
		out := run(examples("drift")[0])
		return wait.Unless(strings.Contains(out, "nginx:hotfix"), "got %s", out)
	})
	run(examples("drift")[2])
	run(examples("drift")[1])

	plan := examples("plan")
	run(plan[0])
	promotion := exec.CommandContext(wait.Context(t), filepath.Join(i.Bin, "radial"),
		strings.Fields(examples("stack apply")[1]+".1 --dir "+i.Dir)...)
	promotion.Env = []string{"HOME=" + t.TempDir()}
	if err := promotion.Start(); err != nil {
		t.Fatal(err)
	}
	name := ""
	wait.Until(t, "the plan", func() bool {
		name = strings.TrimSpace(run(plan[1] + " -o name"))
		return name != ""
	})
	for _, line := range plan[2:] {
		line, _, _ = strings.Cut(line, " -m ")
		t.Log(run(regexp.MustCompile(`[0-9a-f]{12}`).ReplaceAllString(line, name)))
	}
	if err := promotion.Wait(); err != nil {
		t.Fatalf("the approved promotion failed: %v", err)
	}
	run(examples("wait")[0])

	i.Kubectl(t, "", "annotate", "pods", "--all", "fakenode/fate=crash", "-n", "production")
	wait.For(t, "the explanation", func() error {
		why := i.Run(t, strings.Fields(examples("why")[0])...)
		return wait.Unless(why.Code == 1 && strings.Contains(why.Out, "crash"), "got %d: %s%s", why.Code, why.Out, why.Err)
	})
	run("why app/shop -e staging")
}
