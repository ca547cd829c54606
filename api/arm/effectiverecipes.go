package arm

// EffectiveRecipesPath serves a [Page] of [EnvironmentRecipes] for the environments that the caller may read. The query parameter
// "environment", an id, limits it to one.
const EffectiveRecipesPath = "/planes/radius/local/providers/System.Resources/effectiveRecipes"

// EnvironmentRecipes says which recipes are in effect in an environment.
type EnvironmentRecipes struct {
	Environment string `json:"environment"`
	// Recipes is sorted by type and name.
	Recipes []EffectiveRecipe `json:"recipes"`
	// Packs lists the recipe packs that the environment refers to.
	Packs []PackReference `json:"packs,omitempty"`
	// Warning says why no recipe can run, as when two packs supply one type.
	Warning string `json:"warning,omitempty"`
}

// PackReference is a recipe pack of an environment.
type PackReference struct {
	ID string `json:"id"`
	// Code and Message are set if the pack's recipes are left out, because it does not exist or the caller may not read it.
	Code    string `json:"code,omitempty"`
	Message string `json:"message,omitempty"`
}

// EffectiveRecipe is a recipe as it runs in an environment. Its secrets are hidden as in the resource that registers it.
type EffectiveRecipe struct {
	Name string `json:"name"`
	// ResourceType is spelled as it was registered, and so may be an alias.
	ResourceType string `json:"resourceType"`
	// Pack is the id of the recipe pack that supplies the recipe. It is empty if the environment registers the recipe itself.
	Pack string `json:"pack,omitempty"`
	// HeldVersion is the entity tag of the pack's version that the environment uses until a later one is approved.
	HeldVersion string `json:"heldVersion,omitempty"`

	TemplateKind    string `json:"templateKind"`
	TemplatePath    string `json:"templatePath"`
	TemplateVersion string `json:"templateVersion,omitempty"`
	// EarlierVersion means that new resources get another version of a bundled recipe than the server's. KeptResources counts the
	// resources that the last upgrade of a bundled recipe has left on an earlier version.
	EarlierVersion bool `json:"earlierVersion,omitempty"`
	KeptResources  int  `json:"keptResources,omitempty"`
	// Parameters includes those that the environment sets for the recipe of a pack, which EnvironmentParameters names.
	Parameters            map[string]any `json:"parameters,omitempty"`
	EnvironmentParameters []string       `json:"environmentParameters,omitempty"`

	PlainHTTP          bool     `json:"plainHttp,omitempty"`
	DeletionPolicy     string   `json:"deletionPolicy,omitempty"`
	ConnectionSecrets  bool     `json:"connectionSecrets,omitempty"`
	LockedParameters   []string `json:"lockedParameters,omitempty"`
	UnlockedParameters []string `json:"unlockedParameters,omitempty"`
	Rules              []any    `json:"rules,omitempty"`
	SecretParameters   []string `json:"secretParameters,omitempty"`
	PublicParameters   []string `json:"publicParameters,omitempty"`
	Outputs            any      `json:"outputs,omitempty"`
}
