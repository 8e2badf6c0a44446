package ui

// pages are the pages by their paths. Each is a function of a file of its own.
var pages = map[string]pageFunc{
	"/":             overview,
	"/me/":          myWork,
	"/servers/":     servers,
	"/usage/":       usagePage,
	"/users/":       users,
	"/apps/":        applications,
	"/drivers/":     drivers,
	"/workers/":     workers,
	"/schedules/":   schedules,
	"/schedule/":    schedule,
	"/pools/":       pools,
	"/queues/":      queues,
	"/queue/":       queue,
	"/find/":        find,
	"/app/":         application,
	"/driver/":      driver,
	"/worker/":      worker,
	"/masters/":     masters,
	"/events/":      events,
	"/audit/":       audit,
	"/confirm/":     confirm,
	"/environment/": environment,
}
