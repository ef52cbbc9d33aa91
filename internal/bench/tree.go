package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// measureTree returns the cost of work in the processes below this one, except the trees of skip.
// Unlike the usage of a child that has ended, it includes a running server and orphans.
// The peak is counted from the memory at the start.
func measureTree(skip []int, sample time.Duration, work func() error) (cost, error) {
	self := os.Getpid()
	memory := func() int64 {
		sum := resident(self) - held(self)
		for _, pid := range skip {
			sum -= resident(pid)
		}
		return sum
	}
	cpu := func() time.Duration {
		own, _ := processTimes(self)
		sum := treeTime(self) - own
		for _, pid := range skip {
			sum -= treeTime(pid)
		}
		return sum
	}
	cpuBefore, memoryBefore, start := cpu(), memory(), time.Now()
	peak, done := make(chan int64), make(chan struct{})
	go func() { peak <- watch(memory, sample, done) }()
	err := work()
	c := cost{wall: time.Since(start), cpu: cpu() - cpuBefore}
	close(done)
	c.peak = <-peak - memoryBefore
	return c, err
}

// treeTime returns the CPU time of a process and all its descendants, running or ended.
func treeTime(pid int) time.Duration {
	own, reaped := processTimes(pid)
	sum := own + reaped
	for _, child := range children(pid) {
		sum += treeTime(child)
	}
	return sum
}

// processTimes returns the CPU time of a process and of the children that it has waited for.
func processTimes(pid int) (own, reaped time.Duration) {
	const tick = 10 * time.Millisecond // USER_HZ
	stat, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) < 15 {
		return 0, 0
	}
	var user, system, childUser, childSystem time.Duration
	_, _ = fmt.Sscan(strings.Join(fields[11:15], " "), &user, &system, &childUser, &childSystem)
	return (user + system) * tick, (childUser + childSystem) * tick
}

func children(pid int) (pids []int) {
	threads, _ := filepath.Glob(filepath.Join("/proc", strconv.Itoa(pid), "task", "*", "children"))
	for _, file := range threads {
		list, _ := os.ReadFile(file) // a thread that has ended has none
		for _, child := range strings.Fields(string(list)) {
			if n, err := strconv.Atoi(child); err == nil {
				pids = append(pids, n)
			}
		}
	}
	return pids
}
