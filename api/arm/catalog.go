package arm

// CatalogPath serves the [Catalog]. The query parameter "environment", an id, limits it to one environment. With the
// parameter "type", it has only that type and an example for it, whose recipe the parameter "recipe" selects.
const CatalogPath = "/planes/radius/local/providers/System.Resources/catalog"

// Catalog says which types can be requested in the environments that the caller may read.
type Catalog struct {
	// Types has the types that an environment offers, sorted by name. Those with a successor come last.
	Types []CatalogType `json:"types"`
	// Warnings says which environments may offer more than Types shows, and why.
	Warnings []string        `json:"warnings,omitempty"`
	Example  *CatalogExample `json:"example,omitempty"`
}

// CatalogType is a type with the environments that offer it.
type CatalogType struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	// Successor is the type to prefer for new resources. It is set only if each of these environments offers it too.
	Successor string         `json:"successor,omitempty"`
	Offers    []CatalogOffer `json:"offers"`
}

// CatalogOffer is an environment in which a type can be requested.
type CatalogOffer struct {
	// Environment is an id.
	Environment string `json:"environment"`
	// Recipes has the names of the recipes. It is empty for a type whose resources are only stored.
	Recipes []string `json:"recipes"`
}

// CatalogExample is what a team adds to its chart to request a type.
type CatalogExample struct {
	// Environment is the id of the environment that the example uses.
	Environment string `json:"environment"`
	// Manifest is a Recipe object in YAML.
	Manifest string `json:"manifest"`
	// Annotations has the lines of YAML that connect a workload to that Recipe.
	Annotations string `json:"annotations"`
	// Variables has the names of the variables that the workload gets.
	Variables []string `json:"variables"`
	// Parameters has the parameters of the recipe that a request may set, sorted by name.
	Parameters []CatalogParameter `json:"parameters,omitempty"`
	// Rules and LockedParameters are what the type, the environment and the recipe demand of the request.
	Rules            []RuleSummary `json:"rules,omitempty"`
	LockedParameters []string      `json:"lockedParameters,omitempty"`
	// Notes says what to change or to know before the manifest is applied.
	Notes []string `json:"notes,omitempty"`
}

// CatalogParameter is a parameter of a recipe, as its source declares it. It never has a value that an operator has registered.
type CatalogParameter struct {
	Name        string `json:"name"`
	Type        string `json:"type,omitempty"`
	Description string `json:"description,omitempty"`
	// Required means that each request must set it, and Registered that the environment's value applies unless a request does.
	Required   bool `json:"required,omitempty"`
	Registered bool `json:"registered,omitempty"`
	// Common marks the few parameters that most teams set, and all those of a recipe that has only a few.
	Common bool `json:"common,omitempty"`
	// Default is the value that otherwise applies, as JSON. It is empty for a parameter that may hold a secret.
	Default string `json:"default,omitempty"`
}
