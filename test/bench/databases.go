package main

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// metrics are the figures of a Go benchmark, by their units.
type metrics map[string]float64

// compare returns a row with the metrics VALUE-UNIT and BASELINE-UNIT.
func (m metrics) compare(name, unit, value, baseline, baselineName string) result {
	return result{Name: name, Unit: unit, Value: m[value+"-"+unit], Baseline: m[baseline+"-"+unit], BaselineName: baselineName}
}

const (
	tenthOfTheData = "a tenth of the data"
	recipeBaseline = "the recipe of 0.5.0"
)

func (b *bench) postgreSQLRecipe() error {
	size := 1000 * b.n / 400
	m, err := b.benchmarkRecipe("BenchmarkPostgreSQL", size)
	if m == nil {
		return err
	}

	name := fmt.Sprintf("PostgreSQL with %d MB: ", size)
	b.add(m.compare(name+"a backup", "s", "backup", "bare-backup", "pg_dump without compression").ratioAtMost(1))
	b.addBackupGrowth(name, m)
	b.add(m.compare(name+"a restore", "s", "restore", "bare-restore", "pg_restore with a job for each core, and ANALYZE").ratioAtMost(1.1))
	b.add(m.compare(name+"growth of a restore's time", "s", "restore", "tenth-restore", tenthOfTheData).ratioAtMost(12))
	b.add(m.compare(name+"a restore with a throwaway server", "s", "tight-restore", "bare-restore", "the same pg_restore"))
	return nil
}

func (b *bench) mySQLRecipe() error {
	size := 500 * b.n / 400
	m, err := b.benchmarkRecipe("BenchmarkMySQL", size)
	if m == nil {
		return err
	}

	name := fmt.Sprintf("MySQL with %d MB: ", size)
	b.add(m.compare(name+"a backup", "s", "backup", "released-backup", recipeBaseline).ratioAtMost(0.35))
	b.add(m.compare(name+"a backup beside its tool", "s", "backup", "bare-backup", "mysqldump through gzip -1").ratioAtMost(1))
	b.addBackupGrowth(name, m)
	b.add(m.compare(name+"a restore", "s", "restore", "bare-restore", "one plain load").ratioAtMost(0.9))
	b.add(m.compare(name+"the database is incomplete for", "s", "incomplete", "bare-restore", "one plain load").atMost(5))
	b.add(m.compare(name+"a restore with a throwaway server", "s", "tight-restore", "bare-restore", "one plain load"))
	b.add(result{Name: name + "transactions with 2 GiB", Value: m["transactions"] / m["transactions-s"], Unit: "/s",
		Baseline: m["transactions"] / m["released-transactions-s"], BaselineName: recipeBaseline}.ratioAtLeast(1.4))
	return nil
}

func (b *bench) mongoDBRecipe() error {
	size := 500 * b.n / 400
	m, err := b.benchmarkRecipe("BenchmarkMongoDB", size)
	if m == nil {
		return err
	}

	name := fmt.Sprintf("MongoDB with %d MB: ", size)
	b.add(m.compare(name+"a backup", "s", "backup", "gzip-backup", "mongodump through gzip -1").ratioAtMost(0.5))
	b.add(m.compare(name+"a backup beside an uncompressed one", "s", "backup", "bare-backup", "mongodump without compression"))
	b.add(m.compare(name+"a restore with its throwaway server", "s", "restore", "bare-restore",
		"mongorestore without compression, with a worker for each core").ratioAtMost(1.5))
	b.add(m.compare(name+"the database is incomplete for", "s", "incomplete", "bare-restore", "the same mongorestore"))
	return nil
}

func (b *bench) addBackupGrowth(name string, m metrics) {
	b.add(m.compare(name+"growth of a backup's time", "s", "backup", "tenth-backup", tenthOfTheData).ratioAtMost(12))
	b.add(m.compare(name+"peak memory of a backup's clients", "MB", "backup", "tenth-backup", tenthOfTheData).ratioAtMost(1.2))
}

// benchmarkRecipe runs a benchmark of the package recipes, whose tests can run the pods of a recipe. One that is skipped has no metrics.
func (b *bench) benchmarkRecipe(name string, megabytes int) (metrics, error) {
	if err := b.stopCluster(); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(b.ctx, "go", "test", "-tags=grpcnotrace,integration,slow", "-vet=off", "-v", "-run=^$",
		"-bench=^"+name+"$", "-benchtime=1x", "-timeout=0", "./test/recipes", fmt.Sprint("-megabytes=", megabytes))
	cmd.Env = append(os.Environ(), "RADIAL_BIN="+b.bin)
	out, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, out)
	}

	// A line of results has the name, the number of iterations, and pairs of a value and its unit.
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		if !strings.HasPrefix(line, name) || len(fields) < 4 {
			continue
		}
		m := metrics{}
		for i := 2; i+1 < len(fields); i += 2 {
			if m[fields[i+1]], err = strconv.ParseFloat(fields[i], 64); err != nil {
				return nil, fmt.Errorf("reading the results of %s: %w", name, err)
			}
		}
		return m, nil
	}
	fmt.Fprintf(os.Stderr, "  skipped:\n%s", out)
	return nil, nil
}
