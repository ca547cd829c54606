// Package provisioning groups what an environment offers and how a resource gets it: the catalog, rules, bundled templates, the
// runs of recipes, refreshes and password rotation. A package belongs here if it selects or runs the recipe of one resource.
package provisioning
