package terraform

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// deadEnd is an error of the program whose own advice is missing, or cannot be followed in a recipe.
type deadEnd struct {
	// problem matches the error. Its group, if it has one, is the part of the match that is still shown.
	problem func() *regexp.Regexp
	// code limits the advice to errors with this code, if it is set.
	code   core.Code
	advice string
	// result, if it is set, replaces the code of the error.
	result core.Code
}

var preventDestroy = lazyregexp.New(`(prevent_destroy set, but [^.]*)\..*`)

var deadEnds = []deadEnd{
	{
		problem: lazyregexp.New(`(Provider configuration not present.*has been removed)\..*`),
		advice: "Only the configuration that created these resources can destroy them. If it is an alias of the environment, " +
			"configure it again. If it is a provider block of the earlier module, roll that module out again; then register " +
			"the new one under another recipe name and select it in the resource",
	},
	{
		problem: preventDestroy, code: core.CodeRecipeDeletion,
		advice: "A deletion uses the module of the last successful run, also with --force. To delete the resource, roll out " +
			"a module without prevent_destroy, write the resource again, and then repeat the deletion",
	},
	{
		problem: preventDestroy,
		advice:  "Undo the change, or remove prevent_destroy from the module to let Radial destroy it",
	},
	{
		problem: lazyregexp.New(`(Import blocks are only allowed in the root module)`),
		advice:  "Radial carries out the import blocks in the .tf and .tofu files of the recipe's own directory: move the block there",
	},
	{
		problem: lazyregexp.New(`(MissingSubscriptionRegistration)`),
		advice: "Have an Owner of the subscription run `az provider register --namespace NAMESPACE`. If the environment's identity may do " +
			"that itself, set the environment's variable " + registrationsVariable + "=legacy (" + skipVariable + "=false for azurerm 3)",
	},
	{
		// The rest has the id of the request, with which every retry would be reported as a new failure.
		problem: lazyregexp.New(`(deleting S3 Bucket \(\S+\)).*\bBucketNotEmpty\b.*`),
		advice: "The bucket is not empty, and Radial never empties one. Delete its objects and their versions, or keep the bucket: " +
			"set the deletion policy to Forget, or run `radial recovery forget` if it is in the recovery window",
	},
	{
		problem: lazyregexp.New(`(deleting (?:S3 Bucket|RDS DB Instance) \(\S+\)).*\b(?:explicit deny|disable deletion protection)\b.*`),
		code:    core.CodeRecipeDeletion, result: core.CodeDeletionProtected,
		advice: "A policy or a setting in AWS protects it from deletion. Have an administrator lift that, and then repeat the deletion",
	},
	{
		problem: lazyregexp.New(`(creating (?:S3 Bucket|RDS DB Instance) \(\S+\)).*\b(?:Bucket|DBInstance)Already(?:Exists|OwnedByYou)\b.*`),
		advice: "It already exists, and is not taken over because this recipe's state lacks it. If the resource had another recipe, " +
			"select that again. Otherwise use what exists with valuesFrom, or give the resource another name",
	},
	{
		problem: lazyregexp.New(`(Unsupported state file format)`),
		advice: "A newer OpenTofu or Terraform wrote the state, which is unchanged. Install that version where recipes run, " +
			"or set --terraform-program",
	},
	{
		problem: lazyregexp.New(`(doesn't match any of the checksums|does not match any of the checksums)`),
		advice: "The module's lock file pins other builds of the provider. If you trust this one, run " +
			"`tofu providers lock` or `terraform providers lock`, whichever program runs recipes, and publish the module again",
	},
}

// explain joins the errors of a command, and adds the way out of those that are dead ends. It returns the code to report.
func explain(code core.Code, problems []string) (core.Code, string) {
	var advice []string
	result := code
	for i, problem := range problems {
		for _, d := range deadEnds {
			if (d.code == "" || d.code == code) && d.problem().MatchString(problem) {
				if problems[i] = d.problem().ReplaceAllString(problem, "$1"); !slices.Contains(advice, d.advice) {
					advice = append(advice, d.advice)
				}
				result = cmp.Or(d.result, result)
				break
			}
		}
	}
	message := strings.Join(problems, "; ")
	for _, sentences := range advice {
		message = strings.TrimSuffix(message, ".") + ". " + sentences
	}
	return result, message
}
