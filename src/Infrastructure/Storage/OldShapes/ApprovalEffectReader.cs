using Cavra.Actors.Approvals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Storage.OldShapes;

/// <summary>Adds the effect to approval steps that were stored without one. It never concludes that a change can be undone exactly.</summary>
internal static class ApprovalEffectReader
{
    internal static Approval AddMissingEffects(Approval approval)
    {
        var steps = approval.Request.Steps;
        if (steps.IsDefault || steps.All(step => step.Effect is not null))
            return approval;
        steps = [.. steps.Select(step => step with { Effect = step.Effect ?? InferEffect(step) })];
        return approval with { Request = approval.Request with { Steps = steps } };
    }

    private static StepEffect InferEffect(ApprovalStep step)
    {
        var fields = step.Fields.IsDefault ? [] : step.Fields;
        var preview = fields.Any(field => field.Name == "preview") ? PreviewCoverage.Unknown : PreviewCoverage.None;
        ImmutableArray<string> users = [.. fields.Where(field => field.Name == "become").Select(field => field.Value)];
        var restores = fields.FirstOrDefault(field => field.Name == "restores")?.Value ?? "";
        var (action, reversal) = step switch
        {
            { Irreversible: true } => (EffectAction.Change, Reversal.None),
            { ReadOnly: true } => (EffectAction.Read, Reversal.NotNeeded),
            { Rollback: null } => (EffectAction.Unknown, Reversal.None),
            { Rollback.Automatic: false } => (EffectAction.Change, Reversal.Command),
            _ when restores.Contains("Only these are restored", StringComparison.Ordinal) => (EffectAction.Change, Reversal.Partial),
            _ when restores.Contains("the state of the service ", StringComparison.Ordinal) => (EffectAction.Change, Reversal.State),
            _ => (EffectAction.Change, Reversal.Unknown),
        };
        return new(action, reversal, preview, users);
    }
}
