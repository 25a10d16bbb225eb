using Cavra.Actors.Accounts;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>Checks that no one approved a run that they requested, either directly or through a service account.</summary>
internal sealed class NoSelfApproval : Control
{
    public override string Name => "no-self-approval";

    public override string Question => "Was every run free of self-approval?";

    public override string Things => "runs with approval decisions";

    private protected override void Judge(RunStory run)
    {
        if (run.Votes.Count == 0) return;
        var own = run.Votes.Where(v => v.Approved && (run.IsOwn(v) || IsProgram(v))).ToList();
        var voters = string.Join(", ", own.Select(v => v.By).Distinct());
        Add(own.Count == 0
            ? run.Answer(ControlResult.Held, "requested by " + run.Person, run.Votes.Select(RunStory.Proof))
            : run.Answer(ControlResult.Exception, $"approved by {voters} and requested by {run.RequestedBy}", own.Select(RunStory.Proof)));
    }

    private static bool IsProgram(CastVote vote) => vote.By.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal);
}
