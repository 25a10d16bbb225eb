using Cavra.Actors.Approvals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Approvals;

/// <summary>Summarizes an approval request.</summary>
public static class ApprovalRecapBuilder
{
    private const int MaxObjections = 5;

    public static RunRecap Build(Approval approval)
    {
        var parts = ApprovalSentenceFormatter.ListParts(approval.Request, approval.State.IsOpen());
        var headline = ApprovalHeadlineBuilder.Build(approval.Request);
        return new()
        {
            Headline = headline.Text,
            Services = headline.Services,
            Request = string.Concat(parts.Select(part => part.Text)),
            RequestParts = parts,
            Effect = DescribeEffect(approval.Request),
            EffectLabel = LabelEffect(approval.Request),
            RetryReason = approval.Request.RetryReason,
        };
    }

    /// <summary>Returns the default array if there are no objections, so that responses omit it.</summary>
    public static ImmutableArray<Objection> ListObjections(IEnumerable<Approval> approvals)
    {
        var objections =
            from approval in approvals
            from vote in approval.Votes
            where !vote.Approved
            orderby vote.At
            select new Objection(approval.Request.Session, vote.By, vote.Notes, vote.At);
        ImmutableArray<Objection> latest = [.. objections.TakeLast(MaxObjections)];
        return latest.IsEmpty ? default : latest;
    }

    internal static string? LabelEffect(ApprovalRequest request) => request.Steps.IsDefaultOrEmpty
        ? null
        : string.Join(", ", StepEffect.ListLabels([.. request.Steps.Select(step => step.Effect!)]));

    /// <summary>Programs compare this text, so its words must not change.</summary>
    internal static string? DescribeEffect(ApprovalRequest request)
    {
        if (request.Steps.IsDefaultOrEmpty)
            return null;
        var effects = request.Steps.Select(step => step.Effect!).ToList();
        var changes = effects.Where(effect => effect.Action != EffectAction.Read).DefaultIfEmpty(effects[0]);
        var texts = changes.OrderByDescending(effect => effect.Reversal).Select(DescribeReversal).Distinct(StringComparer.Ordinal);
        return string.Join(", ", request.Steps.Any(step => step.Destructive) ? texts.Prepend("destructive") : texts);
    }

    private static string DescribeReversal(StepEffect effect) => (effect.Action, effect.Reversal) switch
    {
        (EffectAction.Read, _) => "read-only",
        (_, Reversal.Exact) => "can be undone",
        (_, Reversal.State) => "state can be restored",
        (_, Reversal.Partial) => "can be partly undone",
        (_, Reversal.Command) => "can be rolled back",
        (EffectAction.Change, Reversal.None) => "cannot be undone",
        _ => "effect unknown",
    };
}
