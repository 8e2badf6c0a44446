// Package cleanup deletes what ended applications and drivers have left in a work directory: by age, and
// earlier if the disk is nearly full. It deletes only what the records of package workdir name, and ends
// no process.
package cleanup
