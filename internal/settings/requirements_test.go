package settings

import (
	"reflect"
	"slices"
	"testing"
)

func TestEveryRequirementIsInheritedAndListed(t *testing.T) {
	at := Position{File: "assize.yaml", Line: 1}
	for field := range reflect.TypeFor[Requirements]().Fields() {
		var layer Layer
		reflect.ValueOf(&layer.Requirements).Elem().FieldByName(field.Name).FieldByName("At").Set(reflect.ValueOf(at))
		listed := inheritRequirements([]Layer{layer}).List()
		if !slices.ContainsFunc(listed, func(r Requirement) bool { return r.At == at }) {
			t.Errorf("%s is missing from inheritRequirements or from Requirements.List", field.Name)
		}
	}
}
