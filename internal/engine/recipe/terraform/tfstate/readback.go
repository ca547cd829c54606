package tfstate

import (
	"context"
	"encoding/json"
	"slices"

	"golang.org/x/crypto/bcrypt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// maxBcryptInput is the number of bytes of a password that the provider random hashes.
const maxBcryptInput = 72

var (
	// resultAttributes are those in which the providers random and tls return what they have generated.
	resultAttributes = []string{
		"result", "bcrypt_hash", "hex", "dec", "base64", "b64_std", "b64_url",
		"private_key_pem", "private_key_pem_pkcs8", "private_key_openssh", "cert_pem",
	}
	// textTypes are the resources whose result can be set to any text.
	textTypes = []string{"random_password", "random_string", "random_uuid"}
)

// visitGenerated decodes the generated resources of a state, and calls visit with the attributes of each instance.
func visitGenerated(state []byte, visit func(resourceType string, attributes map[string]any)) (resources []map[string]any) {
	_ = document.Unmarshal(generatedIn(state), &resources) // There may be none.
	for _, r := range resources {
		instances, _ := r["instances"].([]any)
		for _, instance := range instances {
			fields, _ := instance.(map[string]any)
			attributes, _ := fields["attributes"].(map[string]any)
			visit(core.StringAt(r, "type"), attributes)
		}
	}
	return resources
}

// GeneratedTexts returns the random texts, keys and certificates of a state. They are secret.
func GeneratedTexts(state []byte) (texts []string) {
	visitGenerated(state, func(_ string, attributes map[string]any) {
		for _, name := range resultAttributes {
			if text := core.StringAt(attributes, name); text != "" {
				texts = append(texts, text)
			}
		}
	})
	return texts
}

// ReplaceGenerated stores a state in which random texts have other values, and reports whether it has found any. No program may be running.
func (s *Session) ReplaceGenerated(ctx context.Context, with map[string]string) (replaced bool, _ error) {
	state := s.State()
	resources := visitGenerated(state, func(resourceType string, attributes map[string]any) {
		if slices.Contains(textTypes, resourceType) && replaceResult(attributes, with) {
			replaced = true
		}
	})

	if replaced {
		list, _ := json.Marshal(resources) // They were decoded from JSON.
		next, err := withResources(state, list)
		if err == nil {
			err = s.Write(ctx, next)
		}
		if err != nil {
			return false, err
		}
	}
	_, err := s.writes.wait() // The next program reads the stored state.
	return replaced, err
}

// replaceResult replaces the result of a random text together with the attributes that follow from it, or else only its hash.
func replaceResult(attributes map[string]any, with map[string]string) (replaced bool) {
	old, oldHash := core.StringAt(attributes, "result"), core.StringAt(attributes, "bcrypt_hash")
	result, replaced := with[old]
	if !replaced {
		result = old
	}
	if attributes["id"] == old {
		attributes["id"] = result
	}
	if replaced {
		attributes["result"] = result
	}
	if oldHash == "" {
		return replaced
	}

	password := []byte(result[:min(len(result), maxBcryptInput)])
	if hash, found := with[oldHash]; found && isHashOf(hash, password) {
		attributes["bcrypt_hash"] = hash
		return true
	}
	if replaced {
		hash, _ := bcrypt.GenerateFromPassword(password, bcrypt.DefaultCost) // The length and the cost are valid.
		attributes["bcrypt_hash"] = string(hash)
	}
	return replaced
}

// isHashOf reports whether the provider may have made a hash of a password. A hash with a higher cost could take days to check.
func isHashOf(hash string, password []byte) bool {
	cost, _ := bcrypt.Cost([]byte(hash))
	return cost == bcrypt.DefaultCost && bcrypt.CompareHashAndPassword([]byte(hash), password) == nil
}
