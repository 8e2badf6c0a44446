// Package containers tests compose.yaml, the Dockerfile and other container set-ups without a
// container engine. Each container has its own network, mount, UTS and PID namespaces, and a root
// directory that is built from the Dockerfile's last stage.
//
// The base image and the steps that download are replaced: /usr is this machine's, /opt/venv is a
// Spark release of scripts/setup, and the programs are built as for other tests. The tests need root.
package containers
