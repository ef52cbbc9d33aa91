package main

import "errors"

// ciPreparation commits the stacks, and gives each job a clone and a copy of the caches, as a restore does.
const ciPreparation = `git add -A; git -c user.name=Bench -c user.email=bench@example.test commit -qm stacks
cd; [ -d saved ] || mv .cache saved
rm -rf origin .cache plan* apply*; git clone -q --bare repo origin
for job in plan apply; do git clone -q origin $job; cp -a saved $job-cache; done`

const ciScript = `export ASSIZE_PLAN_KEY=0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
cd ~/plan; mv ~/plan-cache ~/.cache; "$BIN/assize" ci plan --branch main; mv ~/.cache ~/plan-cache
cd ~/apply; mv ~/apply-cache ~/.cache; mv ../plan/.assize-ci .; "$BIN/assize" ci apply --branch main`

// measureCI compares the two jobs of a pipeline with one run of the bare script.
func measureCI(a *awsBench, n, runs int) (string, error) {
	p := pipeline{awsBench: a, stacks: n}
	if err := errors.Join(p.warmBare(), p.warmAssize()); err != nil {
		return "", err
	}

	jobs := p.newProgram("assize ci plan and apply", assizeHome, ciScript, false)
	checkOut := jobs.before
	jobs.before = func() error {
		if err := checkOut(); err != nil {
			return err
		}
		_, err := p.run(assizeHome, ciPreparation)
		return err
	}
	return p.compareTable(plural(n, "independent stack"), n, []program{p.bareProgram(), jobs}, runs)
}
