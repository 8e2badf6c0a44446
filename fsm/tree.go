package fsm

import (
	"iter"

	iradix "github.com/hashicorp/go-immutable-radix/v2"
)

// tree is an immutable sorted map with values of type T.
//
// The radix tree holds them as any. With an iradix.Tree[T] in State, the compiler instantiates the
// whole library for each T in every package that imports this one, which doubles the time of a build.
type tree[T any] struct{ radix *iradix.Tree[any] }

func newTree[T any]() tree[T] { return tree[T]{iradix.New[any]()} }

func (t tree[T]) Len() int                 { return t.radix.Len() }
func (t tree[T]) Get(key []byte) (T, bool) { return typed[T](t.radix.Get(key)) }
func (t tree[T]) sorted() sorted[T]        { return sorted[T]{t.radix.Root()} }

// typed converts a result of the radix tree; a missing value becomes the zero value.
func typed[T any](value any, found bool) (T, bool) {
	v, _ := value.(T)
	return v, found
}

// all returns the values of a tree in the order of their keys.
func all[T any](t tree[T]) iter.Seq[T] { return prefixed(t, nil) }

// prefixed is like all for the keys with a prefix.
func prefixed[T any](t tree[T], prefix []byte) iter.Seq[T] {
	return func(yield func(T) bool) {
		it := t.radix.Root().Iterator()
		it.SeekPrefix(prefix)
		for _, v, ok := it.Next(); ok && yield(v.(T)); {
			_, v, ok = it.Next()
		}
	}
}

// sorted reads a tree or an edit in the order of its keys.
type sorted[T any] struct{ root *iradix.Node[any] }

// ascending starts at the smallest key with a prefix, and ends after the largest one.
func (s sorted[T]) ascending(prefix []byte) cursor[T] {
	it := s.root.Iterator()
	it.SeekPrefix(prefix)
	return cursor[T]{up: it}
}

// from starts at the smallest key that is not less than key.
func (s sorted[T]) from(key []byte) cursor[T] {
	it := s.root.Iterator()
	it.SeekLowerBound(key)
	return cursor[T]{up: it}
}

// descending starts at the largest key.
func (s sorted[T]) descending() cursor[T] { return cursor[T]{down: s.root.ReverseIterator()} }

// first returns the entry with the smallest key, and last that with the largest.
func (s sorted[T]) first() (key []byte, v T, ok bool) { return typedEntry[T](s.root.Minimum()) }
func (s sorted[T]) last() (key []byte, v T, ok bool)  { return typedEntry[T](s.root.Maximum()) }

func typedEntry[T any](key []byte, value any, found bool) ([]byte, T, bool) {
	v, _ := value.(T)
	return key, v, found
}

// cursor is a position in a tree, and a direction. One of its fields is set.
type cursor[T any] struct {
	up   *iradix.Iterator[any]
	down *iradix.ReverseIterator[any]
}

// Next returns the next entry; ok is false after the last one.
func (c cursor[T]) Next() (key []byte, v T, ok bool) {
	if c.down != nil {
		return typedEntry[T](c.down.Previous())
	}
	return typedEntry[T](c.up.Next())
}

// edit is a tree of the state during one log entry. Most entries change few of the trees; unchanged
// ones cost nothing.
type edit[T any] struct {
	tree   tree[T]
	tx     *iradix.Txn[any] // nil until something is written
	lookup *lookupEdit[T]   // nil if the tree has none
}

func editOf[T any](t tree[T]) edit[T] { return edit[T]{tree: t} }

func (e *edit[T]) Get(key []byte) (T, bool) {
	if e.tx != nil {
		return typed[T](e.tx.Get(key))
	}
	return e.tree.Get(key)
}

// sorted returns a view that is valid until the next write.
func (e *edit[T]) sorted() sorted[T] {
	if e.tx != nil {
		return sorted[T]{e.tx.Root()}
	}
	return e.tree.sorted()
}

// Insert stores v and returns the previous value, if there was one.
func (e *edit[T]) Insert(key []byte, v T) (old T, replaced bool) {
	if e.tx == nil {
		e.tx = e.tree.radix.Txn()
	}
	old, replaced = typed[T](e.tx.Insert(key, v))
	if e.lookup != nil {
		e.lookup.replace(key, old, replaced, v, true)
	}
	return old, replaced
}

// Delete removes and returns the value of a key.
func (e *edit[T]) Delete(key []byte) (old T, ok bool) {
	if e.tx == nil {
		if old, ok = e.tree.Get(key); !ok {
			return old, false
		}
		e.tx = e.tree.radix.Txn()
	}
	old, ok = typed[T](e.tx.Delete(key))
	if e.lookup != nil {
		e.lookup.replace(key, old, ok, old, false)
	}
	return old, ok
}

func (e *edit[T]) commit() tree[T] {
	if e.tx == nil {
		return e.tree
	}
	return tree[T]{e.tx.Commit()}
}

// list returns the records under a prefix, for loops that write: a write invalidates cursors.
func list[T any](e *edit[T], prefix []byte) []T {
	var out []T
	it := e.sorted().ascending(prefix)
	for _, v, ok := it.Next(); ok; _, v, ok = it.Next() {
		out = append(out, v)
	}
	return out
}
