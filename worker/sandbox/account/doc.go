// Package account runs executors and drivers as system accounts of their own.
//
// [Accounts] chooses the account of a user of the cluster by the worker's settings. An [Account] is
// what a process runs as (see [Account.Credential]); its files are made and opened by [Account.Do],
// where the kernel grants no more than the account's own rights. So a link that a program has put in
// the place of its log cannot make the worker open other files.
//
// A privileged worker generates an account for each managed user: see [Accounts.ForUser].
//
// Who a program belongs to is decided by the masters, from its credential. Linux only.
package account
