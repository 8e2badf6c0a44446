package bench

import (
	"errors"
	"fmt"
	"html"
	"slices"
	"strings"
)

// WriteHeadline writes the comparisons of the headline rows as a table to base+".md", and as a chart to base+".svg".
// It returns the names of the files; there are none if the report has no comparison.
func (r Report) WriteHeadline(base string) (files []string, err error) {
	var lines []Line
	for _, row := range r.Rows {
		for _, l := range row.Lines {
			if len(l.Samples) > 0 && len(l.StockSamples) > 0 {
				lines = append(lines, l)
			}
		}
	}
	if len(lines) == 0 {
		return nil, nil
	}
	table := fmt.Sprintf("Measured at commit %s on %s.\n\n%s", r.Commit, r.Machine, headlineTable(lines))
	files = []string{base + ".md", base + ".svg"}
	return files, errors.Join(writeFileAtomic(files[0], []byte(table)),
		writeFileAtomic(files[1], []byte(headlineChart(lines))))
}

// median returns the median of samples by the nearest rank, as Samples.Median does.
func median(samples []float64) float64 {
	return slices.Sorted(slices.Values(samples))[(len(samples)-1)/2]
}

// spread formats the median and the range of samples, which are in milliseconds.
func spread(samples []float64) string {
	if median(samples) < 1000 {
		return fmt.Sprintf("%.0f ms (%.0f to %.0f)", median(samples), slices.Min(samples), slices.Max(samples))
	}
	return fmt.Sprintf("%.1f s (%.1f to %.1f)", median(samples)/1000, slices.Min(samples)/1000,
		slices.Max(samples)/1000)
}

func headlineTable(lines []Line) string {
	var out strings.Builder
	out.WriteString("| Measurement | Runs | Firesteel | Stock Spark | Ratio |\n|---|---|---|---|---|\n")
	for _, l := range lines {
		ratio := fmt.Sprintf("%.2fx", median(l.Samples)/median(l.StockSamples))
		if ratio == "0.00x" {
			ratio = "under 0.01x"
		}
		fmt.Fprintf(&out, "| %s | %d | %s | %s | %s |\n", l.Subject, len(l.Samples), spread(l.Samples),
			spread(l.StockSamples), ratio)
	}
	return out.String()
}

// headlineChart returns an SVG with two bars for each line. All bars have one scale, and a line shows each range.
func headlineChart(lines []Line) string {
	const left, barWidth, width, top, rowHeight, barHeight = 270, 380, 800, 36, 42, 15
	colors, longest := [2]string{"#d9480f", "#868e96"}, 0.0
	for _, l := range lines {
		longest = max(longest, slices.Max(l.Samples), slices.Max(l.StockSamples))
	}
	x := func(millis float64) float64 { return left + barWidth*millis/longest }
	var out strings.Builder
	put := func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }
	put(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">`, width,
		top+rowHeight*len(lines))
	put(`<title>Firesteel and stock Spark: medians and ranges; shorter is better</title>`)
	put(`<rect width="100%%" height="100%%" fill="white"/>`)
	for side, name := range []string{"Firesteel", "Stock Spark"} {
		put(`<rect x="%d" y="8" width="12" height="12" fill="%s"/><text x="%d" y="18">%s</text>`, left+100*side,
			colors[side], left+100*side+17, name)
	}
	for i, l := range lines {
		put(`<text x="%d" y="%d" text-anchor="end">%s</text>`, left-8, top+rowHeight*i+barHeight+4,
			html.EscapeString(l.Subject))
		for side, samples := range [][]float64{l.Samples, l.StockSamples} {
			y := top + rowHeight*i + (barHeight+1)*side
			put(`<rect x="%d" y="%d" width="%.1f" height="%d" fill="%s"/>`, left, y, max(x(median(samples))-left, 1),
				barHeight, colors[side])
			put(`<path d="M%.1f %dH%.1f" stroke="black"/><text x="%.1f" y="%d">%s</text>`, x(slices.Min(samples)),
				y+barHeight/2, x(slices.Max(samples)), x(slices.Max(samples))+6, y+barHeight-3, spread(samples))
		}
	}
	put("</svg>")
	return out.String()
}
