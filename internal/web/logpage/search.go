package logpage

import (
	"bytes"
	"context"
	"time"
)

const (
	searchPiece = 1 << 20
	searchTime  = 10 * time.Second
	// afterMatch is how much of the text behind a match is shown, in bytes.
	afterMatch = 4 << 10
)

// search looks for a text, without regard to the case of ASCII letters: backwards from an offset
// (End: the whole log), or forwards. It returns where the text begins, or -1 and how far it has
// looked, since it ends after searchTime.
func (read Source) search(ctx context.Context, r Request, text string, from int64, forwards bool) (at, reached int64,
	err error) {
	want := lower([]byte(text))
	overlap := int64(len(want) - 1) // a match may lie across the border of two pieces
	deadline := time.Now().Add(searchTime)
	for {
		r.Offset, r.Length = from, searchPiece
		switch {
		case forwards:
			r.Offset = max(from-overlap, 0)
		case from != End:
			r.Offset = max(from+overlap-searchPiece, 0)
			r.Length = from + overlap - r.Offset
		}
		piece, err := read(ctx, r)
		if err != nil {
			return -1, max(from, 0), err
		}
		// If the requested text has been deleted, the piece has later text.
		if !forwards && from != End {
			piece.Text = piece.Text[:min(int64(len(piece.Text)), max(from+overlap-piece.Start, 0))]
		}
		i := bytes.LastIndex(lower(piece.Text), want)
		reached = piece.Start
		if forwards {
			i = bytes.Index(lower(piece.Text), want)
			reached = piece.End
		}
		switch {
		case i >= 0:
			return piece.Start + int64(i), reached, nil
		case !forwards && reached <= piece.First:
			return -1, 0, nil // there is no more
		case forwards && reached >= piece.Total, reached == from, time.Now().After(deadline):
			return -1, reached, nil
		}
		from = reached
	}
}

// lower changes no lengths, unlike bytes.ToLower.
func lower(text []byte) []byte {
	out := bytes.Clone(text)
	for i, c := range out {
		if 'A' <= c && c <= 'Z' {
			out[i] = c + 'a' - 'A'
		}
	}
	return out
}
