package sandbox

import (
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Without a CPU cgroup, CPU affinity caps a sandbox's processor use, and a lower scheduling priority keeps the sandbox to a
// fair share.

// pinToCPUs restricts the calling thread and its children to count processors, unless the thread already has no more than
// count. The processors are chosen at random, so that sandboxes spread over the machine.
func pinToCPUs(count int) (pinned bool, err error) {
	var allowed, chosen unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil || allowed.Count() <= count {
		return false, err
	}
	var cpus []int
	for cpu := 0; len(cpus) < allowed.Count(); cpu++ {
		if allowed.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	for _, i := range rand.Perm(len(cpus))[:count] {
		chosen.Set(cpus[i])
	}
	return true, unix.SchedSetaffinity(0, &chosen)
}

// watchCPU lowers the priority of a sandbox that keeps many threads busy, because the kernel
// shares time between threads. A run cannot raise its priority again.
func watchCPU(limit int) {
	cores, previous, applied := min(limit, runtime.NumCPU()), 0, 0
	for range time.Tick(time.Second) {
		threads, busy := listThreads()
		// Use the lower of the last two counts of busy threads, because a single count can reflect a short burst.
		if nice := fairNice(min(busy, previous), cores); nice > applied {
			applied = nice
			for _, thread := range threads {
				_ = unix.Setpriority(unix.PRIO_PROCESS, thread, nice) // the thread may have exited, or be nicer already
			}
		}
		previous = busy
	}
}

// fairNice returns the niceness at which the busy threads weigh as much as one thread on each
// core. Every step of niceness divides the weight by 1.25.
func fairNice(busy, cores int) int {
	// Tolerate four busy threads per core, because the tool and each of its providers start a thread per core.
	if busy <= 4*cores {
		return 0
	}
	return min(19, int(math.Ceil(math.Log(float64(busy)/float64(cores))/math.Log(1.25))))
}

// listThreads returns the IDs of the sandbox's threads, except the threads of its init process, and the number of
// threads that are runnable.
func listThreads() (threads []int, busy int) {
	for _, pid := range listProcesses() {
		if pid == 1 {
			continue
		}
		dir := "/proc/" + strconv.Itoa(pid) + "/task"
		entries, _ := os.ReadDir(dir) // the process may have exited
		for _, entry := range entries {
			id, err := strconv.Atoi(entry.Name())
			if err != nil {
				continue
			}
			threads = append(threads, id)
			stat := readText(dir, entry.Name(), "stat")
			if strings.HasPrefix(stat[strings.LastIndex(stat, ")")+1:], " R") {
				busy++
			}
		}
	}
	return threads, busy
}
