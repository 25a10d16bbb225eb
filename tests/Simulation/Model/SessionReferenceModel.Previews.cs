using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for previews: the preceding step shows what a step would change, and the approval is bound to that result.</summary>
internal static partial class SessionReferenceModel
{
    /// <summary>Applies a preview result. A different result starts a new attempt, so earlier approvals no longer count.</summary>
    private static ModelSession ApplyPreviewResult(ModelSession session, ModelEvent e)
    {
        session = InferWorkerReady(session, e);
        if (session is { State: "executing", Execution: null, FollowUp.Kind: "nothing" }) session = session with { FollowUp = RequiredFollowUp.Forward };
        RequireFollowUp(session, e, "forward");
        RequireEqual(e.Step, session.NextStep, "the step that something was found for");
        var (step, facts) = (session.GetStep(session.NextStep), session.Plan.Steps[session.NextStep - 1]);
        Require(facts.PreviewStep is { } previewStep && session.GetStep(previewStep).State == "succeeded", "a result of a preview that has none");
        var previewResult = e.Payload.GetProperty("values")[0].GetProperty("value").GetString();
        Require(previewResult != step.PreviewResult, "the same result a second time");
        RequireEqual(e.GetInt32("attempt"), step.Attempt + (step.PreviewResult is null ? 0 : 1), "the attempt with another result");
        return session.WithStep(session.NextStep, t => t with
        {
            PreviewResult = previewResult,
            Attempt = e.GetInt32("attempt")!.Value,
            Approval = t.Approval == "human" ? "human" : "as_planned",
        });
    }

    /// <summary>Records the digest for the current preview result, and checks that digests and preview results correspond one to one.</summary>
    private static ModelSession RecordPreviewDigest(ModelSession session, ModelEvent e)
    {
        var (step, digest) = (session.GetStep(session.NextStep), e.GetString("digest")!);
        Require(step.PreviewResult is not null && digest != session.Plan.Steps[session.NextStep - 1].Digest, "a command before its preview was seen");
        foreach (var (previewResult, otherDigest) in step.Digests)
            Require(previewResult == step.PreviewResult == (otherDigest == digest), $"the digest for {previewResult} and that for {step.PreviewResult}");
        return session.WithStep(session.NextStep, t => t with { Digests = t.Digests.SetItem(t.PreviewResult!, digest) });
    }

    /// <summary>Fails a step whose preview result is missing because a user resumed the session past the preview.</summary>
    private static ModelSession ApplyMissingPreview(ModelSession session, ModelEvent e)
    {
        session = InferWorkerReady(session, e);
        RequireFollowUp(session, e, "forward");
        RequireEqual(e.Step, session.NextStep, "the step that lacks its preview");
        Require(session.Plan.Steps[session.NextStep - 1].PreviewStep is not null, "a step that lacks nothing");
        var number = session.NextStep;
        return session.WithStep(number, t => t with { State = "failed", Reason = "value_missing", Outcome = "not_run" }) with
        {
            Cursor = number,
            FollowUp = new("failure", number, "step_failed"),
        };
    }
}
