namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// Checks that AI agents started only the runbooks, and used only the environments, that their service accounts allowed at the time.
/// </summary>
internal sealed class AgentBounds : Control
{
    public override string Name => "agents";

    public override string Question => "Did AI agents stay within the limits of their service accounts?";

    public override string Things => "runs started by AI agents";

    private protected override void Judge(RunStory run)
    {
        if (run.Source != "agent") return;
        var proof = RunStory.Proof(run.Created!, $"{run.RequestedBy} started {run.RunbookId} in {run.Environment}");
        if (RunStory.Member(run.Facts, "limits") is not { ValueKind: JsonValueKind.Object } limits)
        {
            Add(run.Answer(ControlResult.Unknown, "the run does not record the limits of its service account", proof));
            return;
        }

        var (runbooks, environments) = (RunStory.Texts(limits, "runbooks"), RunStory.Texts(limits, "environments"));
        var isWithin = (runbooks.IsEmpty || runbooks.Any(p => Fits(p, run.RunbookId)))
            && (environments.IsEmpty || environments.Contains(run.Environment));
        var bounds = $"{Listed(runbooks, "any runbook")} in {Listed(environments, "any environment")}";
        Add(run.Answer(isWithin ? ControlResult.Held : ControlResult.Exception, $"{run.RequestedBy} may start {bounds}", proof));
    }

    private static string Listed(ImmutableArray<string> names, string whenEmpty) => names.IsEmpty ? whenEmpty : string.Join(", ", names);

    private static bool Fits(string pattern, string runbook) =>
        pattern.EndsWith('*') ? runbook.StartsWith(pattern[..^1], StringComparison.Ordinal) : runbook == pattern;
}
