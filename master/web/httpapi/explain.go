package httpapi

import (
	"context"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addExplanations() {
	register(a, route{pattern: "GET /v1/apps/{id}/explain", id: "explainApp", rpc: "Admin/Explain",
		summary: "Explain why an application is pending"}, explainer(a, a.getApp))
	register(a, route{pattern: "GET /v1/drivers/{id}/explain", id: "explainDriver", rpc: "Admin/Explain",
		summary: "Explain why a driver is pending"}, explainer(a, a.getDriver))
}

// explainer returns the operation that explains what get returns.
func explainer[T interface{ Report() *view.Report }](a *api, get func(context.Context, *getInput) (T, error),
) func(context.Context, *getInput) (*view.Report, error) {
	return func(ctx context.Context, in *getInput) (*view.Report, error) {
		detail, err := get(ctx, in)
		if err != nil {
			return nil, err
		}
		report := detail.Report()
		if report.Ended != 0 {
			return report, nil
		}
		reply, err := a.Admin.Explain(ctx, &clusterpb.ExplainRequest{Id: report.ID, Stale: in.stale()})
		report.Add(reply)
		return report, err
	}
}
