package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/test/fault/plane"
)

// tofuModule pauses if asked to, so that concurrent runs overlap.
const tofuModule = `
variable "pause" { default = 0 }
variable "length" { default = 20 }
resource "random_password" "main" {
  length = var.length
  provisioner "local-exec" { command = "sleep ${var.pause}" }
}
output "result" {
  sensitive = true
  value     = { values = { host = "cache" }, secrets = { password = random_password.main.result } }
}`

const tofuEnvironment = plane.Group + "/providers/Applications.Core/environments/terraform"

// tofuBench runs one module as a recipe and with OpenTofu alone.
type tofuBench struct {
	*bench
	program, mirror, work string
}

// withTofu writes the module and calls measure, unless OpenTofu is not installed.
func (b *bench) withTofu(name string, measure func(tofuBench) error) error {
	installed, err := filepath.EvalSymlinks(filepath.Join(b.bin, "opentofu"))
	if err != nil {
		fmt.Fprintln(os.Stderr, "  skipped: run 'make opentofu' first")
		return nil
	}
	t := tofuBench{b, filepath.Join(installed, "bin", "tofu"), filepath.Join(installed, "plugins"), filepath.Join(b.dir, name)}
	cli := fmt.Appendf(nil, "provider_installation {\nfilesystem_mirror { path = %q }\n}\n", t.mirror)
	if err := errors.Join(writeTofuModule(t.work+"/module"), os.WriteFile(t.work+"/cli.tfrc", cli, 0o600)); err != nil {
		return err
	}
	return measure(t)
}

// terraform measures the first recipe of a new server, a later one, and the memory of ten at once.
func (b *bench) terraform() error { return b.withTofu("tofu", tofuBench.recipes) }

func (t tofuBench) recipes() error {
	times := map[string][]float64{}
	for round := range max(1, t.n/40) {
		p, err := t.start(fmt.Sprint(round))
		if err != nil {
			return err
		}
		for _, name := range []string{"plain", "cold", "warm"} {
			start := time.Now()
			if name == "plain" {
				err = t.plain(fmt.Sprint(round), 0)
			} else {
				err = errors.Join(err, t.recipe(p, name, 0))
			}
			times[name] = append(times[name], milliseconds(time.Since(start)))
		}
		if p.Terminate(); err != nil {
			return err
		}
	}
	report := func(name string, goal float64) {
		t.add(result{Name: "Terraform recipe: PUT to Succeeded, " + name + ", p50", Value: quantile(times[name], .5), Unit: "ms",
			Baseline: quantile(times["plain"], .5), BaselineName: "tofu init and tofu apply"}.ratioAtMost(goal))
	}
	report("cold", 1.3)
	report("warm", 1.2)
	return t.tenAtOnce()
}

func (t tofuBench) tenAtOnce() error {
	plain, _, err := t.sample(os.Getpid(), func() error { return t.plain("memory", 1) })
	if err != nil {
		return err
	}
	p, err := t.start("memory")
	if err != nil {
		return err
	}
	defer p.Terminate()
	peak, processes, err := t.sample(p.PID(), func() error {
		return parallel(10, 10, func(i int) error { return t.recipe(p, fmt.Sprint("r", i), 3) })
	})
	t.add(result{Name: "Terraform recipe: added memory, ten at once", Value: peak, Unit: "MB",
		Baseline: 10 * plain, BaselineName: "ten times one plain run"}.ratioAtMost(1))
	t.add(result{Name: "Terraform recipe: tofu processes per run", Value: float64(processes) / 10}.atMost(2))
	return err
}

func writeTofuModule(dir string) error {
	return errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(dir+"/main.tf", []byte(tofuModule), 0o600))
}

func (t tofuBench) start(name string) (*process, error) {
	p, err := t.startServer(filepath.Join(t.work, name+".db"), "--terraform-program", t.program, "--terraform-mirror", t.mirror)
	if err != nil {
		return nil, err
	}
	return p, p.Do(t.ctx, http.MethodPut, tofuEnvironment+plane.UCP, `{"properties":{"compute":{"kind":"kubernetes","namespace":"bench"},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":"file://`+t.work+`/module"}}}}}`)
}

func (t tofuBench) recipe(p *process, name string, pause int) error {
	return p.Do(t.ctx, http.MethodPut, plane.Group+"/providers/Applications.Core/extenders/"+name+plane.UCP,
		fmt.Sprintf(`{"properties":{"environment":%q,"recipe":{"name":"default","parameters":{"pause":%d}}}}`, tofuEnvironment, pause))
}

func (t tofuBench) plain(name string, pause int) error {
	return t.initAnd(name, "apply", "-auto-approve", fmt.Sprint("-var=pause=", pause))
}

// initAnd writes the module to a directory, and runs init and another command there.
func (t tofuBench) initAnd(name string, command ...string) error {
	dir := filepath.Join(t.work, name)
	if err := writeTofuModule(dir); err != nil {
		return err
	}
	for _, args := range [][]string{{"init"}, command} {
		cmd := exec.CommandContext(t.ctx, t.program, args...)
		cmd.Dir = dir
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE=" + t.work + "/cli.tfrc"}
		cmd.Env = append(cmd.Env, "GOGC=200") // The driver sets this too.
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("tofu %s: %w\n%s", args[0], err, out)
		}
	}
	return nil
}

// sample watches a process and its descendants while work runs. It returns the peak growth of their memory in
// megabytes, in which shared pages count once, and the number of OpenTofu commands that it saw.
func (t tofuBench) sample(pid int, work func() error) (peak float64, processes int, err error) {
	commands := map[string]bool{}
	var memory func(pid string) float64
	memory = func(pid string) float64 {
		total, _ := megabytes("/proc/"+pid+"/smaps_rollup", "Pss") // The process may have exited.
		args, _ := os.ReadFile("/proc/" + pid + "/cmdline")
		if dir, err := os.Readlink("/proc/" + pid + "/cwd"); err == nil && strings.HasPrefix(string(args), t.program+"\x00") {
			commands[dir+string(args)] = true
		}
		threads, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
		for _, file := range threads {
			children, _ := os.ReadFile(file)
			for child := range strings.FieldsSeq(string(children)) {
				total += memory(child)
			}
		}
		return total
	}
	before, done := memory(strconv.Itoa(pid)), make(chan error, 1)
	go func() { done <- work() }()
	for {
		select {
		case err := <-done:
			return peak, len(commands), err
		case <-time.After(20 * time.Millisecond):
			peak = max(peak, memory(strconv.Itoa(pid))-before)
		}
	}
}
