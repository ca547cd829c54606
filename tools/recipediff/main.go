// Command recipediff compares two ARM templates of a bundled server over a table of parameters and earlier states, without a
// cluster. It shows that a change of a recipe's source or of the compiler changes no behaviour:
//
//	git show main:recipes/redis/template.json >before.json
//	go run ./tools/recipediff redis before.json recipes/redis/template.json
//
// It compares what validation reports, what is known before a run, the preview, the objects, the results, the refusals, and which
// texts count as secrets. The earlier states are always those that the first template leaves.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: recipediff SERVER BEFORE.json AFTER.json")
	}
	s, known := servers[os.Args[1]]
	if !known {
		log.Fatalf("there are no cases for the server %q", os.Args[1])
	}
	before, beforeErr := load(os.Args[2])
	after, afterErr := load(os.Args[3])
	if err := errors.Join(beforeErr, afterErr); err != nil {
		log.Fatal(err)
	}

	cases := s.cases()
	var refused, different int
	for _, c := range cases {
		want := observe(c, before, before)
		if want.Error != "" {
			refused++
		}
		if lines := differences("", decoded(want), decoded(observe(c, before, after))); len(lines) > 0 {
			different++
			fmt.Printf("%.400s\n%s\n", c, strings.Join(lines, "\n"))
		}
	}

	fmt.Printf("%s: %d cases, %d refused, %d different\n", os.Args[1], len(cases), refused, different)
	if different > 0 {
		os.Exit(1)
	}
}

// decoded returns an observation as a value of JSON.
func decoded(o observation) (value any) {
	text, err := json.Marshal(o)
	if err == nil {
		err = json.Unmarshal(text, &value)
	}
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// differences returns a line for each place in which two values of JSON differ.
func differences(path string, before, after any) (lines []string) {
	if reflect.DeepEqual(before, after) {
		return nil
	}

	a, b := members(before), members(after)
	if len(a) == 0 || len(b) == 0 {
		return []string{fmt.Sprintf("  %s\n  - %.400q\n  + %.400q", path, fmt.Sprint(before), fmt.Sprint(after))}
	}
	all := maps.Clone(a)
	maps.Copy(all, b)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		lines = append(lines, differences(path+"/"+name, a[name], b[name])...)
	}
	return lines
}

// members returns the fields of an object or the items of a list, and otherwise nothing.
func members(value any) values {
	list, isList := value.([]any)
	if !isList {
		object, _ := value.(values)
		return object
	}

	items := values{}
	for i, item := range list {
		items[strconv.Itoa(i)] = item
	}
	return items
}
