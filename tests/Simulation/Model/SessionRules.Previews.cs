using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for previews: the preceding step shows what a step would change, and the approval is bound to that result.</summary>
internal static partial class SessionRules
{
    /// <summary>Applies a preview result. A different result starts a new attempt, so earlier approvals no longer count.</summary>
    private static ModelSession Filled(ModelSession s, ModelEvent e)
    {
        s = Holds(s, e);
        if (s is { State: "executing", Run: null, Owes.Kind: "nothing" }) s = s with { Owes = Debt.Forward };
        Pays(s, e, "forward");
        UnlessSame(e.Step, s.Next, "the step that something was found for");
        var (step, facts) = (s.StepAt(s.Next), s.Plan.Steps[s.Next - 1]);
        Unless(facts.ShownBy is { } by && s.StepAt(by).State == "succeeded", "a result of a preview that has none");
        var seen = e.Payload.GetProperty("values")[0].GetProperty("value").GetString();
        Unless(seen != step.Seen, "the same result a second time");
        UnlessSame(e.Number("attempt"), step.Attempt + (step.Seen is null ? 0 : 1), "the attempt with another result");
        return s.With(s.Next, t => t with
        {
            Seen = seen,
            Attempt = e.Number("attempt")!.Value,
            Approval = t.Approval == "human" ? "human" : "as_planned",
        });
    }

    /// <summary>Records the digest for the current preview result, and checks that digests and preview results correspond one to one.</summary>
    private static ModelSession WithSeen(ModelSession s, ModelEvent e)
    {
        var (step, digest) = (s.StepAt(s.Next), e.Text("digest")!);
        Unless(step.Seen is not null && digest != s.Plan.Steps[s.Next - 1].Digest, "a command before its preview was seen");
        foreach (var (seen, other) in step.Digests)
            Unless(seen == step.Seen == (other == digest), $"the digest for {seen} and that for {step.Seen}");
        return s.With(s.Next, t => t with { Digests = t.Digests.SetItem(t.Seen!, digest) });
    }

    /// <summary>Fails a step whose preview result is missing because a user resumed the session past the preview.</summary>
    private static ModelSession Unseen(ModelSession s, ModelEvent e)
    {
        s = Holds(s, e);
        Pays(s, e, "forward");
        UnlessSame(e.Step, s.Next, "the step that lacks its preview");
        Unless(s.Plan.Steps[s.Next - 1].ShownBy is not null, "a step that lacks nothing");
        var number = s.Next;
        return s.With(number, t => t with { State = "failed", Reason = "value_missing", Outcome = "not_run" }) with
        {
            Owes = new("failure", number, "step_failed"),
        };
    }
}
