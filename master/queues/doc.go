// Package queues serves the gRPC service that configures queues and moves work between them. The order of work is
// decided in package scheduler, and package preempt carries out preemption.
package queues
