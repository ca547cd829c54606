package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/product"
)

// knowsProducts lists the folders and files that are about particular products, each with its reason.
var knowsProducts = []string{
	"internal/product",                       // the table
	"internal/cli/dbclient",                  // the client programs of each protocol
	"internal/core/cloudnativepg",            // one operator
	"internal/core/connection/settings.go",   // the schemes of URLs
	"internal/engine/recipe/shareddb",        // the driver of one recipe
	"internal/store",                         // Radial's own database
	"internal/core/address",                  // the words of other people's applications
	"internal/cli/adopt",                     // the words of other people's charts
	"internal/cli/validation/servicename.go", // the names of other people's variables
	"internal/engine/extension/azure",        // the types of Azure
	"internal/cli/cmd/catalog",               // the words that users search for
	"internal/core/dataloss/kinds.go",        // the stored ids of databases on a shared server
	"internal/services",                      // the object storage of a cloud
	"internal/testenv",
}

// wordsOfProducts returns the names of the products and of their types and settings, and those of the parts of a server, in lower case.
func wordsOfProducts() []string {
	words := []string{string(product.Backup), string(product.Verify), string(product.Version), product.SettingsVariable, "shm"}
	for _, p := range product.All {
		words = append(words, p.Name, p.Eviction.Policy, p.Eviction.Limit)
		words = append(words, p.Types...)
	}

	for i, word := range words {
		words[i] = strings.ToLower(word)
	}
	return slices.DeleteFunc(words, func(word string) bool { return word == "" })
}

func TestOnlyTheTableKnowsProductsAndTheNamesOfTheirObjects(t *testing.T) {
	words := wordsOfProducts()
	for _, name := range goFiles(t) {
		isGeneric := within(name, "internal", "cmd") && !within(name, knowsProducts...)
		if !isGeneric || strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, readFile(t, name), parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}

		ast.Inspect(file, func(n ast.Node) bool {
			if literal, ok := n.(*ast.BasicLit); ok {
				text, _ := strconv.Unquote(literal.Value) // A number is no word.
				if slices.Contains(words, strings.ToLower(strings.TrimSuffix(strings.TrimPrefix(text, "/"), "-"))) {
					t.Errorf("%s names %q: ask internal/product", name, text)
				}
			}
			return true
		})
	}
}
