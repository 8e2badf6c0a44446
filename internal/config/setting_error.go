package config

import (
	"errors"
	"fmt"
)

// SettingError is an error in the value of a setting. Its text is that of Err, which names the setting.
type SettingError struct {
	Name string // the key that is set, which may be an alternative name
	Err  error

	conflicts []string // the settings that are invalid only in combination with Name
}

func (e *SettingError) Error() string { return e.Err.Error() }
func (e *SettingError) Unwrap() error { return e.Err }

// settingErrorf returns a SettingError with the text of fmt.Errorf.
func settingErrorf(name, format string, args ...any) error {
	return &SettingError{Name: name, Err: fmt.Errorf(format, args...)}
}

// SettingErrors returns every SettingError that an error wraps or joins.
func SettingErrors(err error) (all []*SettingError) {
	switch err := err.(type) { // errors.As finds only the first
	case nil:
		return nil
	case *SettingError:
		return []*SettingError{err}
	case interface{ Unwrap() []error }:
		for _, each := range err.Unwrap() {
			all = append(all, SettingErrors(each)...)
		}
		return all
	}
	return SettingErrors(errors.Unwrap(err))
}
