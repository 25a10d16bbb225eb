using Cavra.Actors.Approvals;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>Checks that every mutating command was approved by someone other than the requester.</summary>
internal sealed class TwoPeople : Control
{
    public override string Name => "two-people";

    public override string Question => "Did a second person approve every change?";

    private protected override void Judge(RunStory run)
    {
        List<Proof> proofs = [];
        List<string> alone = [];
        var isChange = false;
        foreach (var command in run.Commands)
        {
            var covering = run.Covering(command).ToHashSet(StringComparer.Ordinal);
            var agreed = run.Votes.Where(v => v.Approved && covering.Contains(v.Approval) && !run.IsOwn(v)).ToList();
            if (agreed.Count == 0 && command.Reads) continue;
            isChange = true;
            proofs.AddRange(agreed.Select(RunStory.Proof));
            if (agreed.Count > 0) continue;
            alone.Add($"{command.Step}{(command.IsRollback ? " (rollback)" : command.IsSignedPreview ? " (preview of a signed commit)" : "")}");
            proofs.Add(RunStory.Proof(command.Event, $"step {command.Step} started without a second person's approval"));
        }

        // A session that ran no commands, or only read-only commands, is not a change.
        if (!isChange) return;
        var steps = alone.Distinct(StringComparer.Ordinal).ToList();
        Add(steps.Count == 0
            ? run.Answer(ControlResult.Held, "approved by " + string.Join(", ", Others(run)), proofs)
            : run.Answer(ControlResult.Exception, $"no second person approved step {string.Join(", ", steps)}{Emergency(run)}", proofs));
    }

    private static IEnumerable<string> Others(RunStory run) =>
        run.Votes.Where(v => v.Approved && !run.IsOwn(v)).Select(v => v.By + v.Right).Distinct();

    private static string Emergency(RunStory run) =>
        run.BreakGlasses.Select(b => VoteRight.NobodyAsked(b.Id)).OfType<string>().FirstOrDefault() is { } why ? $"; {why}" : "";
}
