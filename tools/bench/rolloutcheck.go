package main

import (
	"encoding/json"
	"fmt"
	"runtime"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/rollout"
)

const objectsPerStack = 100

// measureRolloutCheck times the way from the stacks' stored lists of objects to the violations.
func measureRolloutCheck(_, _ string, stacks, runs int) (string, error) {
	table := fmt.Sprintf("\n### %d stacks, %d objects\n\n| | JSON decode ms | decode and check ms | allocated MB | target |\n|---|---:|---:|---:|---:|\n",
		stacks, stacks*objectsPerStack)
	for _, destroyed := range []int{objectsPerStack / 10, objectsPerStack} {
		lists := generateObjectLists(stacks, destroyed)
		baseline, _, err := medianTime(runs, lists, func(lists [][]byte) (string, error) {
			_, err := decodeFacts(lists)
			return "", err
		})
		if err != nil {
			return "", err
		}

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		took, found, err := medianTime(runs, lists, func(lists [][]byte) (string, error) {
			facts, err := decodeFacts(lists)
			return fmt.Sprint(rollout.Check(facts)), err
		})
		runtime.ReadMemStats(&after)
		if err != nil {
			return "", err
		}
		if want := "[{shared_object s0 [s1] [aws_subnet.s[0]]}]"; found != want {
			return "", fmt.Errorf("the check found %.300s, want %s", found, want)
		}

		table += fmt.Sprintf("| %d%% of the objects destroyed | %.0f | %.0f | %.0f | under 1 s and 200 MB |\n", 100*destroyed/objectsPerStack,
			milliseconds(baseline), milliseconds(took), float64(after.TotalAlloc-before.TotalAlloc)/float64(runs)/1e6)
	}
	return table, nil
}

// generateObjectLists returns one list per stack. The second stack imports an object that the first destroys.
func generateObjectLists(stacks, destroyed int) (lists [][]byte) {
	key := func(n int) string {
		return inventory.Resource{Type: "aws_subnet", ID: fmt.Sprintf("subnet-%017x", n)}.Object()
	}
	for i := range stacks {
		objects := inventory.Objects{Destroyed: map[string]string{}}
		for j := range objectsPerStack {
			if object := key(i*objectsPerStack + j); j < destroyed {
				objects.Destroyed[object] = fmt.Sprintf("aws_subnet.s[%d]", j)
			} else {
				objects.Kept = append(objects.Kept, object)
			}
		}
		if i == 1 {
			objects.Imported = []string{key(0)}
		}

		list, _ := json.Marshal(objects) // it has only strings
		lists = append(lists, list)
	}
	return lists
}

func decodeFacts(lists [][]byte) ([]rollout.StackFacts, error) {
	facts := make([]rollout.StackFacts, len(lists))
	for i, list := range lists {
		var objects inventory.Objects
		if err := json.Unmarshal(list, &objects); err != nil {
			return nil, err
		}

		facts[i] = rollout.StackFacts{Key: fmt.Sprint("s", i), Applies: true, Changes: api.Summary{Destroy: len(objects.Destroyed)},
			Destroys: objects.Destroyed, Keeps: append(objects.Kept, objects.Imported...), DestroysAll: len(objects.Kept) == 0}
		if i > 0 {
			facts[i].DependsOn = []string{facts[i-1].Key, facts[i/2].Key}
		}
	}
	return facts, nil
}
